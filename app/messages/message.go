package messages

import "time"

// Message is a struct that is printed as one line of JSON. The line begins with message_type, by
// which restic's wrappers recognize it, and v. The struct has neither field.
type Message interface {
	MessageType() string
}

// Time is a time in a message. Its field must be tagged omitzero, which leaves out a time that JSON has no
// form for: the clock of a file, a member or another device may say anything, and must not cost the line.
// The zero time is written. An optional time is a *Time, also tagged omitzero.
type Time time.Time

// IsZero reports whether the time is left out.
func (t Time) IsZero() bool { return time.Time(t).Year() < 0 || time.Time(t).Year() > 9999 }

// MarshalJSON implements json.Marshaler.
func (t Time) MarshalJSON() ([]byte, error) { return time.Time(t).MarshalJSON() }

// UnmarshalJSON implements json.Unmarshaler.
func (t *Time) UnmarshalJSON(text []byte) error { return (*time.Time)(t).UnmarshalJSON(text) }

// OrZero returns the time; the zero time if the message has none.
func (t *Time) OrZero() time.Time {
	if t == nil {
		return time.Time{}
	}
	return time.Time(*t)
}

// Path is embedded in a message about a file.
type Path struct {
	Text   string `json:"path"`               // of the file or folder
	Base64 string `json:"path_b64,omitempty"` // if the path is not UTF-8
}

// Head is what can be read of every line.
type Head struct {
	Type    string `json:"message_type"`
	Message string `json:"message"` // empty in most results
}
