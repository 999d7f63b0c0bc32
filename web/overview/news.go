package overview

import (
	"context"
	"time"

	"holdfast/vault"
	"holdfast/vault/news"
)

// News is what holdfast news would list.
type News struct {
	Events  []Event
	MayLack bool // not all could be checked
}

// Event is one line of the news, in English.
type Event struct {
	Time time.Time // may be zero
	Kind news.NewsKind
	Text string
}

// NewsReader lists the news of a vault that is synced.
type NewsReader func(context.Context, *vault.Session) News
