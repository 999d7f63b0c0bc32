package recovercmd

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/app/invite"
	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/guarding"
	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/internal/visible"
	"holdfast/p2p/network/invitation"
	"holdfast/vault/guardian"
)

func askGuardianAgain() remedy.Remedy {
	return remedy.Stepf("call the guardian, who makes a new line with %v", remedy.Command{"guardian", "assist", "--again"})
}

// shareRequestMessage is printed by recover for each --guardian, and again when that guardian's share arrives.
type shareRequestMessage struct {
	Guardian  string       `json:"guardian"`   // the name that the line's sender claims
	VaultName string       `json:"vault_name"` // what that guardian calls the vault
	Words     invite.Words `json:"words"`      // to read to the guardian
	Threshold int          `json:"threshold"`  // shares that are needed
	Arrived   bool         `json:"arrived"`    // this guardian's share has arrived
}

func (shareRequestMessage) MessageType() string { return "share_request" }

// readLines checks all of --guardian before any line is answered.
func (f *recoverFlags) readLines(a *cli.App) error {
	if len(f.guardians) > 0 && f.phrase != "" {
		return exit.Usagef("--phrase-file cannot be used with --guardian")
	}
	for i, text := range f.guardians {
		e, err := invitation.Read([]string{text}, a.In)
		if err == nil {
			_, err = e.Meeting(invitation.Recovery)
		}
		if err != nil {
			return guarding.Explain(fmt.Errorf("--guardian, number %d: %w", i+1, err), askGuardianAgain())
		}
		if slices.ContainsFunc(f.lines, func(old invitation.Envelope) bool { return slices.Equal(old.Contents, e.Contents) }) {
			return exit.BadValuef("guardian", "the same line is given twice")
		}
		f.lines = append(f.lines, e)
	}
	return nil
}

// secrets returns the kit, or the shares from files and from guardians' lines. On a terminal it waits for those.
func (f *recoverFlags) secrets(ctx context.Context, a *cli.App) (access.Secrets, error) {
	if len(f.lines) == 0 {
		return f.kitOrShares(ctx, a)
	}
	s, err := access.SharesFrom(ctx, a, f.shares)
	if err != nil {
		return s, err
	}
	m, err := guarding.Machine(a)
	if err != nil {
		return s, err
	}
	if m.Options.Bootstrap, err = a.Addresses(f.bootstrap); err != nil { // the nodes in the lines may have moved
		return s, err
	}
	asked := make([]invite.Requested, len(f.lines))
	for first := true; ; first = false {
		failed := request(ctx, a, m, f.lines, asked)
		got, needed, open := tally(s.Shares, asked)
		switch {
		case len(got) >= needed:
			s.Shares = got
			return s, nil
		case failed != nil:
			return s, guarding.Explain(failed, askGuardianAgain())
		case len(got)+open < needed:
			return s, exit.WithRemedy(cli.Waiting{Err: fmt.Errorf("the shares of %d guardians are needed, and the command names only %d", needed, len(got)+open)}, exit.Forbidden,
				remedy.Stepf("ask another guardian to run %v; then run the same command with one more --guardian", remedy.Command{"guardian", "assist"}))
		case !a.IsInteractive():
			return s, exit.WithHint(cli.Waiting{Err: fmt.Errorf("%d of %d shares have arrived", len(got), needed)}, exit.Forbidden,
				"when the guardians have confirmed the words, run the same command again")
		case first:
			a.Say("waiting for the guardians; you can press Ctrl-C, and run the same command again later")
		}
		if err := guarding.Pause(ctx); err != nil {
			return s, err
		}
	}
}

// request asks for the shares that are missing, and says what is new. One line's failure does not stop the others.
func request(ctx context.Context, a *cli.App, m invite.Machine, lines []invitation.Envelope, asked []invite.Requested) (failed error) {
	for i, e := range lines {
		if asked[i].Arrived {
			continue
		}
		r, err := m.Request(ctx, e)
		switch {
		case err != nil && asked[i].Words != "" && exit.Explain(err).Exit == exit.Network: // it may come back
			continue
		case err != nil:
			failed = errors.Join(failed, fmt.Errorf("--guardian, number %d: %w", i+1, err))
			continue
		case !r.Arrived && asked[i].Words != "":
		default:
			a.Report(shareRequestMessage{r.Guardian, r.Vault, r.Words, r.Needed, r.Arrived}, func() {
				if r.Arrived {
					a.Say("the share of %s has arrived", visible.Name(r.Guardian))
				} else {
					a.Printf("read these words to %s by telephone: %s\n", visible.Name(r.Guardian), r.Words)
				}
			})
		}
		asked[i] = r
	}
	return failed
}

// tally returns the shares at hand, how many are needed, and how many lines may still bring one.
func tally(files []guardian.Contribution, asked []invite.Requested) (got []guardian.Contribution, needed, open int) {
	got, needed = slices.Clone(files), 2
	for _, r := range asked {
		if needed = max(needed, r.Needed); r.Arrived {
			got = append(got, r.Share)
		} else if r.Words != "" {
			open++
		}
	}
	return got, needed, open
}

// recoveredBefore returns the vault that the lines have brought to this machine, if there is a target to restore it to.
func (f *recoverFlags) recoveredBefore(a *cli.App, args []string) (name string, ok bool) {
	m, err := guarding.Machine(a)
	if err != nil || f.restore.Options.Target == "" {
		return "", false
	}
	vault, ok := m.Recovered(f.lines...)
	if !ok || len(args) > 0 && args[0] != vault.String() {
		return "", false
	}
	name, err = m.Home.Find(vault.String())
	return name, err == nil
}

func restoreRecovered(ctx context.Context, a *cli.App, name string, f recoverFlags) error {
	a.Vault = name
	a.Say("this machine has recovered the vault %s with these lines already, so only the files are restored", name)
	s, st, err := a.SyncedToRead(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	return f.restoreOnline(ctx, s, st)
}

// forgetLines destroys the keys that open the guardians' shares, once they are not needed for a repetition.
func (f *recoverFlags) forgetLines(a *cli.App, vault ident.CID) {
	if len(f.lines) == 0 {
		return
	}
	m, err := guarding.Machine(a)
	if err == nil {
		err = m.Forget(vault, f.lines...)
	}
	if err != nil {
		a.Warn("the keys that open the guardians' shares are still on this machine: %v", err)
	}
}
