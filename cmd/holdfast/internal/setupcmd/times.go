package setupcmd

import (
	"context"
	"errors"
	"time"

	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/vaultcmd"
	"holdfast/internal/format/prose"
	"holdfast/internal/vault/longpast"
	"holdfast/ledger"
	"holdfast/vault"
)

// waitingTime is one of the times that a new vault fixes.
type waitingTime struct {
	flag, preset, meaning string
	most                  time.Duration
}

// The indexes of waitingTimes.
const (
	retention = iota
	cooling
	trash
	expiry
)

var waitingTimes = [...]waitingTime{
	retention: {"retention", "30d", "no snapshot can be deleted before this age", ledger.MostRetention},
	cooling:   {"cooling-off", "14d", "a request to delete waits this long, and can be stopped", ledger.MostCooling},
	trash:     {"trash", "7d", "a deleted snapshot can be brought back from the trash", ledger.MostTrash},
	expiry:    {"expiry-after", "90d", "old snapshots are thinned out without a request; 0: never", ledger.MostRetention},
}

// newerSnapshots is how many newer snapshots routine expiry leaves.
const newerSnapshots = 7

func (t waitingTime) parse(text string) (time.Duration, error) {
	d, err := cli.ParseSpan(text)
	if err == nil && d > t.most {
		err = errors.New("at most " + days(t.most) + " are possible")
	}
	return d, err
}

// span returns a waiting time that has been checked.
func (s *session) span(i int) time.Duration {
	d, _ := waitingTimes[i].parse(s.times[i])
	return d
}

func (s *session) longPast() longpast.Rule { return s.pastFlags.Apply(s.pastPreset) }

func (s *session) setTimes(c *vault.CreateOptions) {
	c.LongPast = s.longPast()
	c.Retention, c.Cooling, c.Trash = s.span(retention), s.span(cooling), s.span(trash)
	if after := int64(s.span(expiry) / time.Second); after > 0 {
		c.Expiry = ledger.Expiry{After: after, Newer: newerSnapshots}
	}
}

func days(d time.Duration) string {
	const day = 24 * time.Hour
	if d%day != 0 {
		return d.String()
	}
	return prose.Plural(int(d/day), "day")
}

func (s *session) showTimes() {
	s.say("\n%s", vaultcmd.LongPastText(s.longPast()))
	s.say("\nThe waiting times protect your snapshots from a thief or a mistake:")
	for i, t := range waitingTimes {
		s.line("  %9s  %s", days(s.span(i)), t.meaning)
	}
	if len(s.people) > 0 {
		s.say("You can raise them later. Lowering one needs the guardians.")
		return
	}
	s.say("You can raise them later. Without guardians you can never lower them.")
}

// askTimes is the last question: yes creates the vault.
func (s *session) askTimes(ctx context.Context) error {
	for {
		s.showTimes()
		if ok, err := s.confirm(ctx, "Create the vault with these times? (n changes them)"); ok || err != nil {
			return err
		}
		for i, t := range waitingTimes {
			err := s.ask(ctx, "  "+t.meaning, &s.times[i], func(text string) error {
				_, err := t.parse(text)
				return err
			})
			if err != nil {
				return err
			}
		}
	}
}
