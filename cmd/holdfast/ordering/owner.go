package ordering

import (
	"context"
	"errors"
	"strings"

	"github.com/spf13/pflag"

	"holdfast/app/atonce"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/progress"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/internal/remedy"
	"holdfast/node/order"
	"holdfast/node/ownstore"
	"holdfast/seal"
)

// Flags are --now and --yes.
type Flags struct{ Now, Yes bool }

// Define adds them to a command that deletes.
func (f *Flags) Define(fl *pflag.FlagSet) {
	fl.BoolVar(&f.Now, "now", false, "in a store of your own: delete for good and free the space today; needs --phrase-file")
	fl.BoolVar(&f.Yes, "yes", false, "with --now: do not ask")
}

// Begin reads the kit. Call it before the command uses the store: it may have to restart that.
//
// SPEC: No command looks for the kit by itself.
func Begin(ctx context.Context, a *cli.App, phraseFile string, yes bool) (*atonce.Owner, error) {
	if a.CheckOnly {
		return nil, cli.ErrChecked
	}
	if phraseFile == "" {
		return nil, exit.WithHint(errors.New("skipping the waiting times needs the recovery kit"), exit.Usage, "add --phrase-file KIT")
	}
	kit, err := a.ReadKit(phraseFile)
	if err != nil {
		return nil, err
	}
	if err := RestartOld(ctx, a); err != nil {
		return nil, err
	}
	return WithWords(a, kit.Entropy, phraseFile, yes), nil
}

// WithWords is Begin for a command that has read the kit, and has called RestartOld.
func WithWords(a *cli.App, words seal.Entropy, kitFile string, yes bool) *atonce.Owner {
	ask := func(ctx context.Context, question string) error { return confirm(ctx, a, question, yes) }
	return &atonce.Owner{Request: Request(a, kitFile), Words: words, Confirm: ask}
}

// Request is for a command that has opened a vault, or has called RestartOld. KitFile is as typed, or empty.
func Request(a *cli.App, kitFile string) atonce.Request {
	store, _ := thisstore.Of(a) // the command has found the home folder
	return atonce.Request{
		Store: store, KitFile: kitFile, WantsAdvice: a.ShowsStatus(), Explain: Explain, Events: func(e atonce.Event) { show(a, e) },
		Measuring: func(ctx context.Context) context.Context { return progress.WithSteps(ctx, a) },
	}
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

// confirm returns nil if the person agrees to what has been shown.
func confirm(ctx context.Context, a *cli.App, question string, yes bool) error {
	if yes {
		return nil
	}
	if !a.CanAsk() {
		return exit.WithHint(errors.New("nothing was changed: there is no terminal to ask on"), exit.Usage, "if you mean all of the above, add --yes")
	}
	answer, err := a.AskLine(ctx, question+" [y/N]")
	if answer = strings.ToLower(answer); err == nil && answer != "y" && answer != "yes" {
		return exit.WithHint(errors.New("declined; nothing was changed"), exit.Failed, "to go ahead, run the same command again and answer yes")
	}
	return err
}
