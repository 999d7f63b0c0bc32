package web

import (
	"context"
	"maps"
	"net/url"
	"slices"
	"strings"

	"holdfast/vault/local"
)

// order is one step of an action. It is dropped when the step ends, and the kit with it.
type order struct {
	*Server
	Vault     *vaultState // nil in an action of the machine
	Values    url.Values  // of the address and the form, without the kit
	Language  string
	Previewed report // for Do
	task      *task
	kit       string
}

// take adds the values of a form to those of the address.
func (o *order) take(posted url.Values) {
	maps.Copy(o.Values, posted)
	delete(o.Values, "kit")
	delete(o.Values, "kit-file") // the words may be in the wrong field
}

func (o *order) get(name string) string { return strings.TrimSpace(o.Values.Get(name)) }

// flags returns --NAME=VALUE for each value of these fields that is not empty.
func (o *order) flags(names ...string) (args []string) {
	for _, name := range names {
		for _, value := range o.Values[name] {
			if value = strings.TrimSpace(value); value != "" {
				args = append(args, "--"+name+"="+value)
			}
		}
	}
	return args
}

func (o *order) vaultName() string {
	if o.Vault == nil {
		return ""
	}
	return o.Vault.name
}

// run runs a command in the order's vault. Typed text must be the value of a flag, or stand after "--". A command with
// the argument withKit gets the kit on its standard input.
func (o *order) run(args ...string) (transcript, error) {
	input := ""
	if end := slices.Index(append(slices.Clip(args), "--"), "--"); slices.Contains(args[:end], withKit) {
		input = o.kit
	}
	return o.converseIn(o.vaultName(), o.task, input, args)
}

const withKit = "--phrase-file=-"

// runFor runs a command whose exit code is its whole verdict, and has the words for its success.
func (o *order) runFor(done concern, args ...string) (report, error) {
	heard, err := o.run(args...)
	if err != nil {
		return o.failed(heard, err)
	}
	done.Tone = sound
	return report{concern: done}, nil
}

// runs is the work of an action that only runs such a command.
func runs(done string, args ...string) func(context.Context, *order) (report, error) {
	return func(_ context.Context, o *order) (report, error) { return o.runFor(concern{Text: say(done)}, args...) }
}

func (o *order) failed(heard transcript, err error) (report, error) {
	return report{concern: failed(o.task, heard, say("do_failed"), err)}, nil
}

// givenKit is the kit's text or words, or else the path of its file.
type givenKit struct{ text, file string }

func kitOf(posted url.Values) givenKit {
	return givenKit{strings.TrimSpace(posted.Get("kit")), typedPlace(posted.Get("kit-file"))}
}

// longKit limits the file of a kit, which may be its page for printing.
const longKit = 4 << 20

// read returns the kit, or what is wrong with it. It drops the errors, which can quote what was typed.
func (k givenKit) read() (string, phrase) {
	if k.text == "" {
		text, err := local.ReadLimited(k.file, longKit)
		if err != nil {
			return "", say("recover_no_kit")
		}
		k.text = string(text)
	}
	if _, err := local.ReadKit(strings.NewReader(k.text)); err != nil {
		return "", say("kit_unread")
	}
	return k.text, phrase{}
}
