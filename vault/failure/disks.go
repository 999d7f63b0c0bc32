package failure

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"holdfast/internal/prose"
	"holdfast/p2p/denial"
	"holdfast/p2p/poll"
	"holdfast/p2p/rpc"
	"holdfast/p2p/shardrpc"
	"holdfast/vault/holders"
	"holdfast/vault/object"
	"holdfast/vault/status"
)

// This file holds the wording of errors for a person who has disks and no network.

// RewordForDisks is Reword for the owner of a store. Errors are known by their identity or type, so the names of his
// files stay as they are.
func RewordForDisks(message string, err error) string { return reword(message, err, sentenceForDisks) }

// twofold is an error that has a wording of its own for him.
type twofold interface{ ForDisks() string }

func sentenceForDisks(err error) string {
	if worded, ok := err.(twofold); ok {
		return worded.ForDisks()
	}
	if s, ok := shortageOf(err); ok {
		return s.forDisks()
	}
	return sentinelForDisks(err)
}

// sentinelForDisks is empty for an error whose own text will do.
func sentinelForDisks(err error) string {
	switch err { //nolint:errorlint // what wraps a sentinel keeps its own words
	case object.ErrTooFewHolders, poll.ErrTooFewNodes:
		return "too few disks took the data"
	case object.ErrFull, holders.ErrNoRoom:
		return "the disks have no room for the data"
	case poll.ErrNoQuorum:
		return "too few disks answered"
	case poll.ErrNetwork:
		return "the store is out of reach"
	case status.ErrNoParty:
		return "no disk of this vault has that name"
	case poll.ErrFork:
		return "a disk has data that contradicts the vault's history"
	}
	return ""
}

// forDisks names each kind of fault once. Which disk has it, check says.
func (s shortage) forDisks() string {
	var causes []string
	for _, peer := range s.peers {
		causes = append(causes, faultOfDisk(peer))
	}
	slices.Sort(causes)
	text := prose.Gist(strings.Join(append(slices.Compact(causes), s.others...), "\n"))
	if s.verdict == nil {
		return text
	}
	return cmp.Or(sentinelForDisks(s.verdict), s.verdict.Error()) + prose.Mark(text != "", ": "+text)
}

func faultOfDisk(peer *rpc.PeerError) string {
	switch {
	case errors.Is(peer, shardrpc.ErrCorrupt), errors.Is(peer, shardrpc.ErrLied):
		return "a piece is damaged"
	case errors.Is(peer, shardrpc.ErrNotFound):
		return "a piece is missing"
	case errors.Is(peer, shardrpc.ErrFull):
		return "a disk is full"
	case errors.Is(peer, shardrpc.ErrPaused):
		return "a disk is missing or failing"
	case denial.Silence(peer):
		return "a disk does not answer"
	}
	return reasonOf(peer)
}
