package main

import (
	"fmt"
	"io"
	"reflect"

	"holdfast/internal/visible"
)

// fileName is a path on this machine or in a snapshot. On a terminal it is shown as other
// texts are; into a pipe it goes as it is, for the next program wants to open it.
type fileName string

// writef writes for a person. All that is printed comes through here or is JSON, but for
// whole files and the bars of progress: an argument may be another's words, and leaves as
// visible.Text.
func writef(w io.Writer, format string, args ...any) error {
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
		case fileName:
			out[i] = string(v)
			if terminal(w) {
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

// plainName refuses a new name that others could not be shown as it is.
func plainName(flag, name string) error {
	if !visible.Plain(name) {
		return usagef("%s: %q contains invisible characters", flag, name)
	}
	return nil
}
