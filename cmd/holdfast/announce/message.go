package announce

import (
	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/health/newstext"
	"holdfast/vault/news"
)

// MessageOf returns an event in its JSON form.
func MessageOf(n news.News) messages.News {
	m := messages.News{
		ID: n.ID, Kind: n.Kind, Who: n.Who, Open: n.Open, Charter: n.Charter.Number, Message: newstext.NewsText(n),
		Time: cli.TimeIfSet(n.Time), Until: cli.TimeIfSet(n.Until),
	}
	if n.Case != nil {
		m.Request = n.Case.ID()
	}
	return m
}
