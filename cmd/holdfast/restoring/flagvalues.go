package restoring

import (
	"strconv"

	"holdfast/snapshot/restorer"
)

// overwriteFlag is the value of --overwrite, which is nil until it is typed.
type overwriteFlag struct{ word **string }

func (f overwriteFlag) Type() string { return "string" }

func (f overwriteFlag) String() string {
	if *f.word == nil {
		return ""
	}
	return **f.word
}

func (f overwriteFlag) Set(word string) error {
	*f.word = &word
	return nil
}

// verifyFlag is the value of --verify, whose absence is neither true nor false.
type verifyFlag struct{ options *restorer.Options }

func (f verifyFlag) Type() string { return "bool" }

func (f verifyFlag) IsBoolFlag() bool { return true }

func (f verifyFlag) String() string { return strconv.FormatBool(f.options.Verify) }

func (f verifyFlag) Set(word string) error {
	on, err := strconv.ParseBool(word)
	if err != nil {
		return err
	}
	f.options.Verify, f.options.NoVerify = on, !on
	return nil
}
