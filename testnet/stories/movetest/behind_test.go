//go:build slow

package movetest

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"holdfast/vault/local"
	"holdfast/vault/oldvault"
	"holdfast/vault/replica"
)

// leaveInvoice moves after the loss of two shops, and leaves the only snapshot with an invoice in the old vault.
func (s *story) leaveInvoice() (invoice []byte, old string) {
	invoice = s.write("invoice", 100)
	s.nights(1, 10_000)
	first := s.owner.Run("snapshots").Out[:8]
	s.Must(os.Remove(s.folder + "/invoice"))
	s.loseTwo()
	s.owner.Run(words(move, "--skip", first)...)
	p, err := s.owner.Home().Load("shop-old")
	s.Must(err)
	return invoice, p.Vault.String()
}

func TestReadersPointToHistoryThatStaysBehind(t *testing.T) {
	play(t, 1, "1GB", func(s *story) {
		invoice, _ := s.leaveInvoice()
		path, back := s.folder+"/invoice", s.owner.Path("back")
		pointer := s.expect(s.owner, 0, words("find invoice --vault shop"), "the old vault shop-old may have more")
		s.expect(s.owner, 0, s.printed(pointer, "find --vault"), path, "!old vault")
		pointer = s.expect(s.owner, 1, words("history", path), "the old vault shop-old may have more")
		s.expect(s.owner, 0, s.printed(pointer, "history --vault"), "in 1 snapshot")
		s.expect(s.owner, 1, words("restore latest:"+path+" --delete --target", back), "snapshots --vault shop-old", "!restore --vault")
		pointer = s.expect(s.owner, 1, words("restore latest:"+path+" --target", back), "the old vault shop-old may have more")
		s.expect(s.owner, 0, s.printed(pointer, "restore --vault"))
		if got, err := os.ReadFile(back + "/invoice"); err != nil || !bytes.Equal(got, invoice) {
			s.Errorf("the invoice is not back: %v", err)
		}
	})
}

func TestHistoryThatStaysBehindIsWatched(t *testing.T) {
	play(t, 1, "1GB", func(s *story) {
		_, old := s.leaveInvoice()
		check := s.listen()
		s.expect(s.owner, 0, words("status"), "old vault shop-old .* is needed because it has what you chose", "!ATTENTION: .*old vault")
		if told := check(); strings.Contains(told, "old vault") {
			s.Errorf("the losses from before the move raise an alarm: %s", told)
		}

		s.shops[3].Run("node", "evict", old, "--yes")
		alarm := s.expect(s.owner, 8, words("status --exit-code"), "ATTENTION: .* notice of evicting the old vault shop-old", "!lost margin")
		if told := check() + check(); strings.Count(told, "notice of evicting") != 1 {
			s.Errorf("the route is to hear of the notice once: %s", told)
		}
		s.shops[3].Run(s.printed(alarm, "node evict")...)
		if told := check(); !strings.Contains(told, "RECOVERED") {
			s.Errorf("the route has not heard of the end: %s", told)
		}
		s.expect(s.owner, 0, words("status"), "!ATTENTION: .*old vault")

		s.shops[4].PowerOff()
		s.expect(s.owner, 8, words("status --exit-code"), "ATTENTION: the old vault shop-old.* has lost margin since the move")
		if told := check(); strings.Contains(told, "lost margin") {
			s.Errorf("a short absence is sent: %s", told)
		}
		s.rest(25 * time.Hour)
		s.loseTwo()
		s.shops[4].PowerOff()
		if told := check(); !strings.Contains(told, "lost margin") {
			s.Errorf("a lasting loss is not sent: %s", told)
		}
	})
}

func TestDeadNodesOfAnOldVaultHoldNothingUp(t *testing.T) {
	play(t, 1, "1GB", func(s *story) {
		s.leaveInvoice()
		look := func(within time.Duration) oldvault.Sight {
			old, err := replica.Open(s.owner.Context(), s.owner.Home(), "shop-old", local.Options{Reads: true})
			s.Must(err)
			defer old.Close()
			busy, done := context.WithCancel(s.Context())
			done()
			began := time.Now()
			sight, err := oldvault.Look(s.owner.Context(), busy, old)
			if s.Must(err); time.Since(began) > within { // of virtual time
				s.Errorf("the look takes %v", time.Since(began))
			}
			return sight
		}
		if sight := look(time.Second); sight.Answers != 3 || sight.IsWorse() {
			s.Errorf("with the losses from before the move: %+v", sight)
		}
		for _, shop := range s.shops[2:] {
			shop.PowerOff()
		}
		if sight := look(3 * time.Second); sight.Answers != 0 || !sight.IsWorse() {
			s.Errorf("without any node: %+v", sight)
		}
	})
}

func TestNeitherASlowLineNorALostCacheIsALossOfMargin(t *testing.T) {
	play(t, 1, "1GB", func(s *story) {
		s.leaveInvoice()
		const note, alarm = "old vault shop-old .* is needed because .* is gone after", "!ATTENTION: .*old vault"
		slow := line()
		slow.Delay = 450 * time.Millisecond
		s.owner.Machine.SetLine(slow)
		s.expect(s.owner, 0, words("status"), note, alarm)
		s.owner.Machine.SetLine(line())
		s.Must(os.RemoveAll(s.owner.Home().Cache))
		s.expect(s.owner, 0, words("status"), note, alarm)
	})
}

// listen gives the owner an alarm route. What it returns runs the hourly check, and returns what the route has got since the last call.
func (s *story) listen() (check func() string) {
	config, alarms := s.owner.Path("home", "holdfast.toml"), s.owner.Path("alarms")
	text, err := os.ReadFile(config)
	s.Must(err)
	s.Must(os.WriteFile(config, fmt.Appendf(text, "\n[notify]\nexec = %q\n", "cat >>"+alarms), 0o600))
	return func() string {
		s.owner.Run("schedule", "check")
		told, _ := os.ReadFile(alarms) // there is none without an alarm
		s.Must(os.RemoveAll(alarms))
		return string(told)
	}
}
