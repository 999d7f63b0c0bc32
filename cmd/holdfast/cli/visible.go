package cli

import (
	"fmt"
	"io"
	"reflect"

	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/visible"
)

// FileName is a path on this machine or in a snapshot. On a terminal it is shown as other
// texts are; into a pipe it goes as it is, for the next program wants to open it.
type FileName string

// Writef writes for a person. All that is printed comes through here or is JSON, but for
// whole files and the bars of progress: an argument may be another's words, and leaves as
// visible.Text.
func Writef(w io.Writer, format string, args ...any) error {
	_, err := fmt.Fprintf(w, format, shownOn(w, args)...)
	return err
}

func shownOn(w io.Writer, args []any) []any {
	out := make([]any, len(args))
	for i, arg := range args {
		switch v := arg.(type) {
		case string:
			out[i] = visible.Text(v)
		case error:
			out[i] = visible.Text(v.Error())
		case FileName:
			out[i] = string(v)
			if Terminal(w) {
				out[i] = visible.Text(string(v))
			}
		default:
			out[i] = shown(arg)
		}
	}
	return out
}

// shown wraps what may have text inside; numbers stay what they are.
func shown(arg any) any {
	switch reflect.ValueOf(arg).Kind() {
	case reflect.String, reflect.Struct, reflect.Slice, reflect.Array, reflect.Map, reflect.Pointer:
		return formatted{arg}
	}
	return arg
}

// formatted prints its value as fmt would, made visible.
type formatted struct{ value any }

// Format implements fmt.Formatter.
func (f formatted) Format(s fmt.State, verb rune) {
	io.WriteString(s, visible.Text(fmt.Sprintf(fmt.FormatString(s, verb), f.value)))
}

// PlainName refuses a new name that others could not be shown as it is.
func PlainName(flag, name string) error {
	if !visible.Plain(name) {
		return exit.Usagef("%s: %q contains invisible characters", flag, name)
	}
	return nil
}
