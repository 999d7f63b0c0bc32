package web

import (
	"encoding/json"
	"strings"

	"holdfast/app/messages"
	"holdfast/vault/jobs"
)

// transcript is the last message of each type that a command has printed.
type transcript map[string][]byte

// mostTypes limits a transcript: a hook can print any type.
const mostTypes = 64

// converse is runProgram with a secret on standard input, and returns what the command has said.
func (s *Server) converse(t *task, input string, args ...string) (transcript, error) {
	return s.converseIn("", t, input, args)
}

// converseIn is converse for a command that needs a vault.
func (s *Server) converseIn(vault string, t *task, input string, args []string) (transcript, error) {
	return s.execute(vault, input, &output{task: t}, args)
}

// decoded returns the last message of a type that a command has printed; nil if there is none.
func decoded[T messages.Message](heard transcript) *T {
	var empty T
	return decodedLike(heard, empty)
}

// decodedLike is decoded for a struct that is printed under several types.
func decodedLike[T messages.Message](heard transcript, m T) *T {
	if json.Unmarshal(heard[m.MessageType()], &m) != nil {
		return nil
	}
	return &m
}

// exitName is the name of the exit code, as in docs/reference/exit-codes.md; empty if the command has named none.
func (h transcript) exitName() string {
	if m := decoded[messages.Failure](h); m != nil {
		return m.Error.Code
	}
	return ""
}

// failed words the failure of a command by its exit code and its remedies, and unfolds its messages.
func failed(t *task, heard transcript, verdict phrase, err error) concern {
	m := decoded[messages.Failure](heard)
	if m != nil && t.isRefused(*m) {
		return t.refusedInput(verdict, *m)
	}
	t.unfold()
	if m == nil {
		t.log(causeOf(err))
		return concern{Tone: bad, Text: verdict, Next: say("exit_other")}
	}
	cause := sayCause(jobs.Cause(m.Error.Code))
	if m.Error.Code == "E_FAILED" { // its remedies are guesses, which the details have
		return concern{Tone: bad, Text: verdict, Next: cause}
	}
	c := withPlan(t.vault, concern{Tone: bad, Text: verdict}, withKinds(m.Remedies))
	c.Next = cause.followedBy(c.Next)
	return c
}

// sayCause words the cause of a job's failure, or the name of an exit code.
func sayCause(cause jobs.Cause) phrase {
	return sayKind("exit", strings.ToLower(strings.TrimPrefix(string(cause), "E_")))
}
