package labcmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/prose"
	"holdfast/ledger"
	"holdfast/node/identity"
	"holdfast/testnet"
)

const (
	demoFounder = "node-8"
	demoAbsence = 4 * time.Second

	successionLimit = 90 * time.Second
	successionPoll  = 500 * time.Millisecond
)

// replaceFounder ends with the default time of absence, so that a busy machine costs no member its vote later.
func (s *story) replaceFounder(ctx context.Context) error {
	if _, err := s.network.Break(ctx, testnet.Kill, demoFounder); err != nil {
		return err
	}
	living := slices.DeleteFunc(s.network.Names(), func(name string) bool { return name == demoFounder })
	newcomer, err := s.network.Add(ctx, "")
	if err != nil {
		return err
	}
	cert, _, err := identity.ReadCertificate(s.network.NodeDir(newcomer))
	if err != nil {
		return err
	}
	failures := fan.Map(living, len(living), func(name string) error {
		_, err := s.call(ctx, name, nil, "network", "admit", cert.Node.String(), "--fingerprint", cert.Server().Fingerprint(), "--dir", s.network.NodeDir(name))
		return err
	})
	if err := errors.Join(failures...); err != nil {
		return err
	}
	s.note("%s is dead; the other %d operators admit %s, with one command each", demoFounder, len(living), newcomer)
	if err := s.awaitSuccession(ctx, s.network.OperatorOf(demoFounder)); err != nil {
		return err
	}
	s.note("%s votes in its place, after %s of absence; the default is %s", newcomer, prose.FormatSpan(demoAbsence), prose.FormatSpan(ledger.DefaultAbsence))
	_, err = s.call(ctx, oldMachine, nil, "vault", "change", "--absent-after", ledger.DefaultAbsence.String(), "--phrase-file", s.kit(), "--yes")
	return err
}

// awaitSuccession waits until all living operators vote, and the dead one does not.
func (s *story) awaitSuccession(ctx context.Context, dead string) error {
	ctx, cancel := context.WithTimeoutCause(ctx, successionLimit, fmt.Errorf("the members have not replaced %s in time", dead))
	defer cancel()
	for {
		members, err := s.memberNames(ctx)
		if err == nil && len(members) == demoNodes && !slices.Contains(members, dead) {
			return nil
		}
		select {
		case <-ctx.Done():
			return errors.Join(context.Cause(ctx), err)
		case <-time.After(successionPoll):
		}
	}
}

func (s *story) memberNames(ctx context.Context) (names []string, err error) {
	out, err := s.command(ctx, oldMachine, "vault", "show").Output()
	if err != nil {
		return nil, err
	}
	var shown struct {
		Members []struct {
			Name string `json:"name"`
		} `json:"members"`
	}
	if err := json.Unmarshal(out, &shown); err != nil {
		return nil, err
	}
	for _, m := range shown.Members {
		names = append(names, m.Name)
	}
	return names, nil
}
