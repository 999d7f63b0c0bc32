package atonce

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/node/order"
	"holdfast/node/ownstore"
	"holdfast/seal"
	"holdfast/vault"
)

// Flags are --now and --yes.
type Flags struct{ Now, Yes bool }

// Define adds them to a command that deletes.
func (f *Flags) Define(fl *pflag.FlagSet) {
	fl.BoolVar(&f.Now, "now", false, "in a store of your own: delete for good and free the space today; needs --phrase-file")
	fl.BoolVar(&f.Yes, "yes", false, "with --now: do not ask")
}

// Owner is a person who has named the kit on the machine of a store.
type Owner struct {
	app   *cli.App
	store ownstore.Store
	words seal.Entropy
	yes   bool

	kitFile     string // as typed, for the commands that are advised; empty if it is not known
	usedAtFirst int64  // see MeasureFirst
}

// Begin reads the kit. Call it before the command uses the store: it may have to restart that.
//
// SPEC: No command looks for the kit by itself.
func Begin(ctx context.Context, a *cli.App, phraseFile string, yes bool) (*Owner, error) {
	if a.CheckOnly {
		return nil, cli.ErrChecked
	}
	if phraseFile == "" {
		return nil, exit.WithHint(errors.New("skipping the waiting times needs the recovery words"), exit.Usage, "add --phrase-file KIT")
	}
	kit, err := a.ReadKit(phraseFile)
	if err != nil {
		return nil, err
	}
	if err := RestartOld(ctx, a); err != nil {
		return nil, err
	}
	o, err := WithWords(a, kit.Entropy, yes)
	return o.WithKitFile(phraseFile), err
}

// WithKitFile has the advised commands name the kit as it was typed.
func (o *Owner) WithKitFile(path string) *Owner {
	o.kitFile = path
	return o
}

// WithWords is Begin for a command that has read the kit, and has called RestartOld.
func WithWords(a *cli.App, words seal.Entropy, yes bool) (*Owner, error) {
	store, err := thisstore.Of(a)
	return &Owner{app: a, store: store, words: words, yes: yes}, err
}

// RestartOld stops seats that an older program runs. Their next use starts them again.
func RestartOld(ctx context.Context, a *cli.App) error {
	store, err := thisstore.Of(a)
	if err != nil {
		return err
	}
	l, err := store.Layout()
	if err != nil || store.CheckProgram(ctx, l) == nil { // Check says why there is no store
		return nil
	}
	a.Say("%v; restarting it", ownstore.ErrOldProgram)
	if err := store.Stop(ctx); errors.Is(err, ownstore.ErrBusy) {
		return Explain(ownstore.ErrOldProgram)
	} else if err != nil {
		return err
	}
	return nil
}

// Check returns nil if the seats will obey this owner in a vault. It changes nothing.
func (o *Owner) Check(ctx context.Context, s *vault.Session) error {
	if err := s.Replica.CheckWords(o.words); err != nil {
		return err
	}
	if err := o.store.CheckSole(s.Replica.Charter()); err != nil {
		return Explain(err)
	}
	l, err := o.store.Layout()
	if err == nil {
		err = ownstore.CheckPresent(l)
	}
	if err == nil {
		err = o.store.CheckProgram(ctx, l)
	}
	return Explain(err)
}

// MeasureFirst is for a command that stores replacements before it deletes. The gain that a person is told
// then counts from this call, and so is less the replacements.
func (o *Owner) MeasureFirst(ctx context.Context, s *vault.Session) error {
	r, err := o.erase(ctx, s)
	o.usedAtFirst = r.Used
	return err
}

// Explain adds the next step to the refusal of an order.
func Explain(err error) error {
	switch {
	case errors.Is(err, order.ErrShared):
		return exit.WithRemedy(err, exit.Forbidden,
			remedy.Stepf("nothing was changed; without --now, %v and %v make a request that waits", remedy.Command{"forget"}, remedy.Command{"vault", "change"}))
	case errors.Is(err, ownstore.ErrOldProgram):
		return exit.WithRemedy(err, exit.Busy,
			remedy.Stepf("nothing was changed; end its gateway or backup, if one runs"),
			remedy.Stepf("renew that with %v; then run the same command again", remedy.Command{"setup"}).When("if it is a service"))
	}
	return thisstore.Explain(err)
}

// Confirm returns nil if the person agrees to what has been shown.
func (o *Owner) Confirm(ctx context.Context, question string) error {
	if o.yes {
		return nil
	}
	if !o.app.CanAsk() {
		return exit.WithHint(errors.New("nothing was changed: there is no terminal to ask on"), exit.Usage, "if you mean all of the above, add --yes")
	}
	answer, err := o.app.AskLine(ctx, question+" [y/N]")
	if answer = strings.ToLower(answer); err == nil && answer != "y" && answer != "yes" {
		return exit.WithHint(errors.New("declined; nothing was changed"), exit.Failed, "to go ahead, run the same command again and answer yes")
	}
	return err
}

// order ends the waits of some requests.
func (o *Owner) order(ctx context.Context, s *vault.Session, requests ...ident.CID) error {
	for some := range slices.Chunk(requests, order.MaxRequests) {
		if err := o.store.Order(ctx, o.words.OwnerKey(), order.Order{Vault: s.Replica.Vault(), Requests: some}); err != nil {
			return Explain(err)
		}
	}
	return nil
}

// erase returns when the seats have erased what is ordered.
func (o *Owner) erase(ctx context.Context, s *vault.Session) (order.Report, error) {
	r, err := o.store.Obey(ctx, s.Replica.Vault())
	if err != nil && ctx.Err() == nil {
		return r, exit.WithRemedy(fmt.Errorf("free the space: %w", err), exit.Failed, remedy.Stepf("%v shows what is wrong; then run %v",
			remedy.Command{"status"}, withKit(o.kitFile, "store", "free")))
	}
	return r, err
}
