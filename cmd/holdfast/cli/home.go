package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"runtime"
	"time"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/exit"
	"holdfast/health/situation"
	"holdfast/internal/prose"
	"holdfast/ledger"
	"holdfast/node/nodehost"
	"holdfast/p2p"
	"holdfast/p2p/network/addressbook"
	"holdfast/p2p/poll"
	"holdfast/vault"
	"holdfast/vault/local"
	"holdfast/vault/oldvault"
)

// Environment variables of a merchant's machine.
const (
	EnvHome  = local.EnvHome
	EnvCache = local.EnvCache
	EnvVault = local.EnvVault
)

// Home is where this machine keeps its profiles and its cache.
func Home() (local.Home, error) {
	findUser()
	h, err := local.Home{}.OrDefault()
	if err != nil {
		return h, exit.WithHint(err, exit.Config, "set "+EnvHome+" to the folder that has this machine's vaults, such as /root/.config/holdfast")
	}
	return h, nil
}

// findUser sets HOME where it is missing, as under systemd and some crons, for hooks and timers.
func findUser() {
	if runtime.GOOS == "windows" || os.Getenv("HOME") != "" {
		return
	}
	if u, err := user.Current(); err == nil && filepath.IsAbs(u.HomeDir) {
		os.Setenv("HOME", u.HomeDir)
	}
}

func (a *App) Options() local.Options {
	h, _ := Home() // without a home nothing is remembered
	choose, warn := a.sessionWarnings()
	return local.Options{
		Book: addressbook.Book{Dir: h.Dir, Shared: nodehost.DefaultDir()},
		Now:  a.Now, Stored: a.Stored.Add,
		Warn: warn, Complete: a.Hints.Complete, Terms: choose, CurrentOperator: a.CurrentOperator,
		Wait: time.Duration(a.Wait), Rates: p2p.Rates{Up: int64(a.Up), Down: int64(a.Down)}, Process: a.Process,
		Waits: func() {
			a.Say("another holdfast process is writing to this vault; waiting for it, at most %s (--retry-lock)", a.Wait)
		},
	}
}

// PromptOptions is Options for a command that does not wait for nodes that hang, unless it needs them.
// A command that judges nodes or changes the charter uses Options.
func (a *App) PromptOptions() (o local.Options, err error) {
	o = a.Options()
	if o.SendOnce, err = local.SendOnceFromEnv(); err != nil {
		return o, exit.Usagef("%v", err)
	}
	if a.Grace == nil {
		return o, nil
	}
	if o.Grace, err = a.Grace(); err != nil {
		return o, exit.Usagef("%v", err)
	}
	return o, nil
}

// Open opens the one vault that the command is about.
func (a *App) Open(ctx context.Context) (*vault.Session, error) { return a.OpenWith(ctx, a.Options()) }

// OpenToAdd is open for a command that stores something. It waits for its turn.
func (a *App) OpenToAdd(ctx context.Context) (*vault.Session, error) {
	o, err := a.PromptOptions()
	if err != nil {
		return nil, err
	}
	o.Adds = true
	return a.OpenWith(ctx, o)
}

func (a *App) OpenWith(ctx context.Context, o local.Options) (*vault.Session, error) {
	if a.CheckOnly {
		return nil, ErrChecked
	}
	h, err := Home()
	if err != nil {
		return nil, err
	}
	name, err := h.Find(a.VaultRef())
	if errors.Is(err, local.ErrNoVault) {
		err = fmt.Errorf("%w in %s", err, h.Dir)
	}
	if err != nil {
		return nil, err
	}
	s, err := vault.Open(ctx, h, name, o)
	if err != nil {
		return nil, err
	}
	a.lastVault.Store(s)
	a.HintsForDevice(s)
	return s, nil
}

// VaultRef is the name or ID that --vault gives, or else the environment.
func (a *App) VaultRef() string { return cmp.Or(a.Vault, os.Getenv(EnvVault)) }

// Synced opens the vault and brings the view of it up to date.
func (a *App) Synced(ctx context.Context) (*vault.Session, poll.Standing, error) {
	return a.SyncedWith(ctx, a.Options())
}

// SyncedPromptly is Synced with PromptOptions.
func (a *App) SyncedPromptly(ctx context.Context) (*vault.Session, poll.Standing, error) {
	o, err := a.PromptOptions()
	if err != nil {
		return nil, poll.Standing{}, err
	}
	return a.SyncedWith(ctx, o)
}

// SyncedToRead is synced for a command that only reads what is stored.
func (a *App) SyncedToRead(ctx context.Context) (*vault.Session, poll.Standing, error) {
	o, err := a.PromptOptions()
	if err != nil {
		return nil, poll.Standing{}, err
	}
	o.Reads = true
	return a.SyncedWith(ctx, o)
}

func (a *App) SyncedWith(ctx context.Context, o local.Options) (*vault.Session, poll.Standing, error) {
	if err := a.RefuseUnmounted(a.VaultRef()); err != nil {
		return nil, poll.Standing{}, err
	}
	s, err := a.OpenWith(ctx, o)
	if err != nil {
		return nil, poll.Standing{}, err
	}
	st, err := s.Replica.Sync(ctx)
	if err != nil {
		s.Close()
		return nil, st, err
	}
	a.SetOwnStore(situation.IsOneStore(s.Replica.Charter())) // the sync may have brought a newer one
	a.WarnStanding(st)
	if o.Reads {
		a.WarnOfMove(s)
	}
	return s, st, nil
}

// WarnOfMove tells a reader that jobs may have written to another vault.
func (a *App) WarnOfMove(s *vault.Session) {
	if m, found := oldvault.Unfinished(s.Replica.Home, s.Replica.Vault()); found {
		a.WarnAs(messages.WarnNewerVault, "a move is unfinished, so newer backups may be in vault %s; to read them, add --vault %s, as in: %v",
			m.NewName, m.NewName, listSnapshots(m.NewName))
	}
}

// WarnStanding says what a reader has to know about how new its view is.
func (a *App) WarnStanding(st poll.Standing) {
	doubts := st.Doubts()
	if len(doubts) > 0 && a.HidesNetwork() {
		doubts = []string{a.NewestFound(st)}
	}
	for _, doubt := range doubts {
		a.WarnAs(messages.WarnNewerBackups, "%s", doubt)
	}
	if st.Clock != 0 {
		where := "ahead of"
		if st.Clock < 0 {
			where = "behind"
		}
		a.WarnAs(messages.WarnClock, "this machine's clock is %s %s %s; correct this machine's clock", prose.FormatSpan(st.Clock.Abs()), where,
			a.Terms("those of the vault's operators; their time is used", "that of the store, whose time is used"))
	}
}

// Hostname is what this machine is called.
func Hostname() string {
	name, err := os.Hostname()
	if err != nil {
		return "unknown"
	}
	return name
}

// ErrChecked ends a command that was only to check its flags, where it would open the vault.
var ErrChecked = errors.New("the command line is valid")

// HintsForDevice makes hints reach a vault as its device on this machine can, and chooses the terms for it.
func (a *App) HintsForDevice(s *vault.Session) {
	a.SetOwnStore(situation.IsOneStore(s.Replica.Charter()))
	a.Hints.About(s.Replica.Home, s.Replica.Name(), s.Replica.Vault())
	a.Hints.ReachedBy(func(r *VaultReach) { r.Unguarded = len(s.Replica.Charter().Guardians) == 0 })
	if s.Replica.Rights() != ledger.Full {
		a.Hints.NeedWords(false)
	}
}

// AnsweringAddress returns where this machine reaches a member that has answered.
func AnsweringAddress(s *vault.Session) string {
	return append(s.Replica.AnsweringAddrs(), "ADDR")[0]
}
