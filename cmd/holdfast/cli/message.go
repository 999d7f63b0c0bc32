package cli

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"time"
	"unicode/utf8"

	"holdfast/app/messages"
	"holdfast/internal/visible"
	"holdfast/vault/follow"
)

// JSONVersion is the `v` of every JSON line. Lines only ever gain fields.
const JSONVersion = 1

const unencodable = `{"message_type":"exit_error","v":1,"message":"a line could not be encoded"}`

// Message is a struct that is printed as one line of JSON.
type Message = messages.Message

// Emit writes a message to standard output.
func (a *App) Emit(m Message) { a.wrote(WriteMessage(a.Out, m)) }

// EmitErr writes a message to standard error.
func (a *App) EmitErr(m Message) { _ = WriteMessage(a.Err, m) }

// WriteMessage writes a message as one line.
func WriteMessage(w io.Writer, m Message) error { return writeLine(w, Typed{m}) }

// EmitDocument writes a value as one line on standard output, for restic's forms that are no message.
func (a *App) EmitDocument(value any) { a.wrote(writeLine(a.Out, value)) }

// EmitElement writes a value inside of a document that is too long to be built first.
func (a *App) EmitElement(value any) {
	_, err := a.Out.Write(encode(value))
	a.wrote(err)
}

func writeLine(w io.Writer, value any) error {
	_, err := w.Write(append(encode(value), '\n'))
	return err
}

func encode(value any) []byte {
	p, err := json.Marshal(value)
	if err != nil {
		p = []byte(unencodable)
	}
	return visible.JSON(p)
}

// Typed marshals a message with its message_type and v.
type Typed struct{ Message }

// MarshalJSON implements json.Marshaler.
func (t Typed) MarshalJSON() ([]byte, error) {
	fields, err := json.Marshal(t.Message)
	if err != nil {
		return nil, err
	}
	head := fmt.Appendf(nil, `{"message_type":%q,"v":%d`, t.MessageType(), JSONVersion)
	if len(fields) > len("{}") {
		head = append(head, ',')
	}
	return append(head, fields[1:]...), nil
}

// Time is a time in a message.
type Time = messages.Time

// TimeIfSet returns nil for the zero time.
func TimeIfSet(t time.Time) *Time {
	if t.IsZero() {
		return nil
	}
	return (*Time)(&t)
}

// Path is embedded in a message about a file.
type Path = messages.Path

// PathOf returns the fields for a path.
func PathOf(path string) Path {
	p := Path{Text: strings.ToValidUTF8(path, "\uFFFD")}
	if !utf8.ValidString(path) {
		p.Base64 = base64.StdEncoding.EncodeToString([]byte(path))
	}
	return p
}

// PathsOf returns paths as text. If one of them is not UTF-8, it also returns all in base64, in the same order.
func PathsOf(paths [][]byte) (texts, coded []string) {
	valid := true
	for _, p := range paths {
		texts = append(texts, strings.ToValidUTF8(string(p), "\uFFFD"))
		coded = append(coded, base64.StdEncoding.EncodeToString(p))
		valid = valid && utf8.Valid(p)
	}
	if valid {
		return texts, nil
	}
	return texts, coded
}

// DueOf returns an item in its JSON form.
func DueOf(i follow.Item) messages.Due {
	d := messages.Due{Kind: i.Kind, Name: i.Name, Key: i.Key.String(), Urgent: i.Urgent, Message: i.Text()}
	if !i.InvitedBy.Key.IsZero() {
		d.InvitedBy = i.InvitedBy.String()
	}
	return d
}
