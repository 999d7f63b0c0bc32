package failure

import (
	"slices"
	"strings"

	"holdfast/internal/prose"
	"holdfast/p2p/denial"
	"holdfast/p2p/rpc"
	"holdfast/vault/object"
)

// Text words an error for a person. Two types of error get a plain sentence: a shortage of shards, and a node's
// refusal. Everything around them, and every other error, stays as it is.
func Text(err error) string { return Reword(err.Error(), err) }

// Reword is Text for a message that quotes an error, which may be nil.
func Reword(message string, err error) string { return reword(message, err, sentenceOf) }

func reword(message string, err error, sentenceOf func(error) string) string {
	if sentence := sentenceOf(err); sentence != "" && strings.Contains(message, err.Error()) {
		return strings.Replace(message, err.Error(), sentence, 1)
	}
	parts := partsOf(err)
	for _, part := range parts[:min(len(parts), maxReworded)] {
		message = reword(message, part, sentenceOf)
	}
	return message
}

// maxReworded bounds the work for an error that joins one failure for each file.
const maxReworded = 64

// Shorten leaves out the middle of a text of more than so many bytes, because an error ends with its cause.
func Shorten(text string, most int) string {
	const gap = " ... "
	if len(text) <= most {
		return text
	}
	half := (most - len(gap)) / 2
	return strings.ToValidUTF8(text[:half]+gap+text[len(text)-half:], "")
}

// sentenceOf judges the error itself, and not what it wraps. It is empty for any other type.
func sentenceOf(err error) string {
	if peer, ok := err.(*rpc.PeerError); ok {
		if reason := denial.Reason(peer); reason != "" {
			return atNodes([]string{nodeName(peer)}, reason)
		}
	}
	if s, ok := shortageOf(err); ok {
		return s.String()
	}
	return ""
}

func shortageOf(err error) (s shortage, ok bool) {
	if parts := partsOf(err); len(parts) < 2 || !isVerdict(parts[0]) {
		return s, false
	}
	s.add(err)
	return s, true
}

func isVerdict(err error) bool {
	return slices.Contains([]error{object.ErrLost, object.ErrOutOfReach, object.ErrUnreadable, object.ErrTooFewHolders, object.ErrFull}, err)
}

// shortage is why data could not be read or stored, without the numbers of its chunks, segments and shards.
type shortage struct {
	verdict error // the innermost, which is the most precise
	peers   []*rpc.PeerError
	others  []string // causes of unknown types, whole
}

func (s *shortage) add(err error) {
	peer, ofPeer := err.(*rpc.PeerError)
	switch {
	case isVerdict(err):
		s.verdict = err
	case ofPeer:
		s.peers = append(s.peers, peer)
	case leadsToKnown(err):
		for _, part := range partsOf(err) {
			s.add(part)
		}
	default:
		s.others = append(s.others, err.Error())
	}
}

// leadsToKnown reports whether an error only says where a verdict or a node's failure has come about.
func leadsToKnown(err error) bool {
	parts := partsOf(err)
	if len(parts) == 0 || !strings.HasSuffix(err.Error(), parts[len(parts)-1].Error()) {
		return false
	}
	return slices.ContainsFunc(parts, func(part error) bool {
		_, ofPeer := part.(*rpc.PeerError)
		return ofPeer || isVerdict(part) || leadsToKnown(part)
	})
}

func (s shortage) String() string {
	var nodes denial.List
	for _, peer := range s.peers {
		nodes = append(nodes, denial.Operator{Name: nodeName(peer), Reason: reasonOf(peer)})
	}
	causes := prose.Gist(strings.Join(append([]string{nodes.ByReason(atNodes)}, s.others...), "\n"))
	if s.verdict == nil {
		return causes
	}
	return s.verdict.Error() + prose.Mark(causes != "", ": "+causes)
}

func reasonOf(peer *rpc.PeerError) string {
	switch reason := denial.Reason(peer); {
	case reason != "":
		return reason
	case denial.Silence(peer):
		return "the node does not answer"
	}
	return peer.Err.Error()
}

func nodeName(peer *rpc.PeerError) string {
	return peer.Peer.Short() + prose.Mark(peer.Operator != "", " of "+peer.Operator)
}

func atNodes(nodes []string, reason string) string { return reason + " (" + prose.Some(nodes) + ")" }

func partsOf(err error) []error {
	switch e := err.(type) {
	case interface{ Unwrap() []error }:
		return e.Unwrap()
	case interface{ Unwrap() error }:
		if inner := e.Unwrap(); inner != nil {
			return []error{inner}
		}
	}
	return nil
}
