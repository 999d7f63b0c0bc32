package messages

import "holdfast/vault/news"

// News is printed by news for each event. Commands such as backup, snapshots and status print the
// unacknowledged ones on standard error.
type News struct {
	ID      string        `json:"id"`      // the same on every machine
	Kind    news.NewsKind `json:"kind"`    // of the event
	Who     string        `json:"who"`     // the device or guardian; empty if unknown
	Open    bool          `json:"open"`    // it can still be vetoed or undone
	Charter int64         `json:"charter"` // number of the charter in force, or of the one that is the news
	Message string        `json:"message"`
	Time    *Time         `json:"time,omitzero"`  // of the event
	Until   *Time         `json:"until,omitzero"` // when a request may be carried out, or a deletion becomes final
	Request string        `json:"request,omitempty"`

	Plain   string `json:"plain,omitempty"`   // only from news: the event as a person at this machine reads it
	Covered bool   `json:"covered,omitempty"` // only from news: it is this machine's own, and another event's plain tells of it
}

// MessageType implements Message.
func (News) MessageType() string { return "news" }
