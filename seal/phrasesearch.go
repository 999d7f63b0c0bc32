package seal

import (
	"strings"
	"sync"
)

// This file finds recovery words in any text. A backup asks that of each small file, so it must be much cheaper than ParsePhrase.

// The shortest phrase has 95 bytes. So one of the probes begins within it, and has at least probeWords of its words ahead.
const (
	probeEvery = 64
	probeWords = 6
)

// places has the place of each word in the list, by nextWord's form of it.
var places = sync.OnceValue(func() map[uint64]int {
	all := map[uint64]int{}
	for i, word := range strings.Fields(english) {
		packed, _ := nextWord([]byte(word))
		all[packed] = i
	}
	return all
})

// PhrasesIn returns what each run of 24 whole words of the list says, if its checksum fits. Anything but ASCII letters
// may stand between the words, such as their numbers. It returns at most limit results.
func PhrasesIn(text []byte, limit int) (found []Entropy) {
	if !mayHavePhrase(text) {
		return nil
	}
	var last reading
	run := 0
	for len(text) > 0 && len(found) < limit {
		var word uint64
		word, text = nextWord(text)
		place, isListed := places()[word]
		if !isListed {
			run = 0
			continue
		}
		copy(last[:], last[1:])
		last[phraseWords-1] = place
		run++
		if run < phraseWords {
			continue
		}
		if e, fits := last.entropy(); fits {
			found = append(found, e)
		}
	}
	return found
}

func mayHavePhrase(text []byte) bool {
	list := places()
	for at := 0; at < len(text); at += probeEvery {
		// A probe that has come far passes the next ones, which keeps the work linear.
		_, rest := nextWord(text[at:]) // it may be the end of a word
		run := 0
		for ; run < probeWords; run++ {
			var word uint64
			word, rest = nextWord(rest)
			if _, isListed := list[word]; !isListed {
				break
			}
		}
		if run == probeWords {
			return true
		}
		at = max(at, len(text)-len(rest)-probeEvery)
	}
	return false
}

// nextWord returns the next run of ASCII letters as a number, whatever their case, and what follows it. The number is 0
// if there is none, or if it is longer than any word of the list.
func nextWord(text []byte) (packed uint64, rest []byte) {
	const lower = 'a' - 'A'
	isLetter := func(c byte) bool { return (c|lower)-'a' < 26 }
	start := 0
	for start < len(text) && !isLetter(text[start]) {
		start++
	}
	end := start
	for ; end < len(text) && isLetter(text[end]); end++ {
		packed = packed<<8 | uint64(text[end]|lower)
	}
	if end-start > 8 {
		return 0, text[end:]
	}
	return packed, text[end:]
}
