package web

import "maps"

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
	out, errs := &output{task: t, heard: transcript{}}, &output{task: t, heard: transcript{}}
	err := s.execute(vault, input, out, errs, args)
	maps.Copy(out.heard, errs.heard)
	return out.heard, err
}

type exitMessage struct {
	Error struct {
		Code string `json:"code"`
	} `json:"error"`
}

// exitName is the name of the exit code, as in docs/reference/exit-codes.md; empty if the command has named none.
func (h transcript) exitName() string {
	if m := decoded[exitMessage](h, "exit_error"); m != nil {
		return m.Error.Code
	}
	return ""
}

// failed words the failure of a command, and unfolds its messages.
func failed(t *task, heard transcript, verdict phrase, err error) concern {
	name := heard.exitName()
	if name == "" && err != nil {
		t.log(err.Error())
	}
	t.change(func(v *taskView) { v.Unfolded = true })
	next, known := map[string]phrase{
		"E_WRONG_PHRASE": say("exit_words"), "E_NO_VAULT": say("exit_no_vault"), "E_BUSY": say("exit_busy"), "E_FULL": say("exit_full"), "E_NETWORK": say("exit_network"),
		"E_NO_RIGHT": say("exit_no_right"),
	}[name]
	if !known {
		next = say("exit_other")
	}
	return concern{Tone: bad, Text: verdict, Next: next}
}
