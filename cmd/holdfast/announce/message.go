package announce

import (
	"holdfast/cmd/holdfast/cli"
	"holdfast/health/newstext"
	"holdfast/vault/news"
)

// NewsMessage is printed by news for each event. Commands such as backup, snapshots and status print the
// unacknowledged ones on standard error.
type NewsMessage struct {
	ID      string        `json:"id"` // the same on every machine
	Kind    news.NewsKind `json:"kind"`
	Who     string        `json:"who"`     // the device or guardian; empty if unknown
	Open    bool          `json:"open"`    // it can still be vetoed or undone
	Charter int64         `json:"charter"` // number of the charter in force, or of the one that is the news
	Message string        `json:"message"`
	Time    *cli.Time     `json:"time,omitzero"`
	Until   *cli.Time     `json:"until,omitzero"` // when a request may be carried out, or a deletion becomes final
	Request string        `json:"request,omitempty"`

	Plain   string `json:"plain,omitempty"`   // only from news: the event as a person at this machine reads it
	Covered bool   `json:"covered,omitempty"` // only from news: it is this machine's own, and another event's plain tells of it
}

func (NewsMessage) MessageType() string { return "news" }

// MessageOf returns an event in its JSON form.
func MessageOf(n news.News) NewsMessage {
	m := NewsMessage{
		ID: n.ID, Kind: n.Kind, Who: n.Who, Open: n.Open, Charter: n.Charter.Number, Message: newstext.NewsText(n),
		Time: cli.TimeIfSet(n.Time), Until: cli.TimeIfSet(n.Until),
	}
	if n.Case != nil {
		m.Request = n.Case.ID()
	}
	return m
}
