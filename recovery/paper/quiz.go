package paper

import (
	"math/rand/v2"
	"slices"
	"strings"

	"holdfast/internal/typed"
	"holdfast/seal"
)

// Question asks for one of the 24 words, to show that they can be read from the paper.
type Question struct {
	Number int // as printed, from 1
	word   string
}

// Quiz returns three questions, one from each printed column.
func Quiz(e seal.Entropy) (questions []Question) {
	const rows = 8
	for column := range slices.Chunk(strings.Fields(e.Phrase()), rows) {
		row := rand.IntN(rows)
		questions = append(questions, Question{Number: len(questions)*rows + row + 1, word: column[row]})
	}
	return questions
}

// Accepts reports whether an answer is the word, in any case.
func (q Question) Accepts(answer string) bool { return strings.EqualFold(typed.Plain(answer), q.word) }
