package statuscmd

import (
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/vault/deletion/longpast"
)

// utcDay names a day as the long past counts it.
func utcDay(t time.Time) string { return t.UTC().Format(time.DateOnly) }

// longPastRow returns a label and a text that fit into one row. Both are empty while the long past is off or unknown.
func longPastRow(c longpast.Cover) [2]string {
	label := "monthly"
	if c.IsYearly {
		label = "yearly"
	}
	switch {
	case c.Next.IsZero():
		return [2]string{}
	case c.Since.IsZero():
		return [2]string{label, "no backup has been set aside yet"}
	}
	return [2]string{label, "backups kept since " + utcDay(c.Since) + "; the next is set aside on " + utcDay(c.Next)}
}

func printLongPast(a *cli.App, c longpast.Cover) {
	switch {
	case c.Next.IsZero():
	case c.Since.IsZero():
		a.PrintSentence("monthly snapshots: none is held yet, so only the alarm for losses protects the data")
	default:
		a.PrintSentence("monthly snapshots: held since " + utcDay(c.Since) + "; only the alarm for losses protects data from after " +
			utcDay(c.Newest) + ", until the next is held on " + utcDay(c.Next))
	}
}

type longPastState struct {
	Since  *cli.Time `json:"since,omitzero"`  // of the oldest held state
	Newest *cli.Time `json:"newest,omitzero"` // of the newest; younger data relies on the alarm
	Next   cli.Time  `json:"next,omitzero"`   // when the next hold falls due
}

func longPastStateOf(c longpast.Cover) *longPastState {
	if c.Next.IsZero() {
		return nil
	}
	return &longPastState{cli.TimeIfSet(c.Since), cli.TimeIfSet(c.Newest), cli.Time(c.Next)}
}
