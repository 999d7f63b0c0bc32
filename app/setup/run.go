package setup

import (
	"context"
	"fmt"

	"holdfast/gateway"
	"holdfast/internal/notify"
	"holdfast/internal/prose"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/charters"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
)

// Commands is the work that a run leaves to other commands.
type Commands interface {
	// Enrol gives this machine full rights in the vault of the plan's Words.
	Enrol(ctx context.Context) error
	// SendTest sends a test message.
	SendTest(ctx context.Context, routes []notify.Route) error
	// ChangeJob changes a job in its file, and its timer.
	ChangeJob(ctx context.Context, j jobs.Job, c Change) error
	// AsTimer runs try with the variables that a timer has.
	AsTimer(try func() error) error
}

// LogCommands is the further work that a database's log needs.
type LogCommands interface {
	// Gateway returns the configuration for tasks about the vault's buckets.
	Gateway() (gateway.Config, error)
	// HasGatewayService reports whether the vault's S3 gateway is installed on this machine.
	HasGatewayService(ctx context.Context) bool
	// InstallGateway installs that service, and waits until it is ready.
	InstallGateway(ctx context.Context, listen string) error
}

// Run applies a plan, under Lock. Each step does only what is missing, and keeps the plan up to date.
// A failure that does not stop the other steps is an event, and no error.
type Run struct {
	*Plan
	Commands Commands
	ForLogs  LogCommands
	Show     func(Event)
	Watched  bool // a person reads what is shown
}

// Vault gives the machine a vault to which it may add. The kit of a new one names the copies that are about to be added.
func (r Run) Vault(ctx context.Context, c vault.CreateOptions, copies []string) error {
	switch r.Start {
	case StartNew:
		return r.create(ctx, c, copies)
	case StartUnfinished:
		err := Publish(ctx, *r.Words, r.First, r.Addrs, c.Options)
		if err == nil {
			err = r.Commands.Enrol(ctx)
		}
		if err != nil {
			return refuse(Unfinished, err)
		}
	case StartKit:
		return r.enrol(ctx)
	case StartExisting:
	}
	return nil
}

func (r Run) create(ctx context.Context, c vault.CreateOptions, copies []string) error {
	aside, err := r.Written.SetAside()
	if err != nil {
		return err
	}
	if aside != "" {
		r.Show(KitSetAside{aside})
	}
	_, err = Create(ctx, r.Home, c, r.KitFile, copies...)
	r.Written = LastKit(r.Home)
	if err != nil && r.Written.Kit != nil {
		return refuse(Unfinished, err)
	}
	return err
}

// GuardOperators has a vault's guardians approve each new operator from now on. It cancels no open request for that.
func GuardOperators(ctx context.Context, v *vault.Session, words local.Kit) error {
	change := charters.Change{Alter: func(next *ledger.Charter) error {
		next.GuardedMembers = true
		return nil
	}}
	o, err := v.Charters.Foresee(ctx, words.Entropy, change)
	if err == nil && len(o.Voids) > 0 {
		err = fmt.Errorf("the change would cancel %s; holdfast release list shows what is open", prose.Plural(len(o.Voids), "open request"))
	}
	var out charters.Changed
	if err == nil {
		out, err = v.Charters.Change(ctx, words.Entropy, change)
	}
	if err == nil && !out.Done {
		err = fmt.Errorf("request %.8s has to wait", out.Request.Hex())
	}
	return err
}

// RedirectJobs has the jobs of the vault that is given up name the new one. It must come before StartOver, while the old
// one's name and ID can still be looked up.
func (p *Plan) RedirectJobs(oldRef string) error {
	if old, err := p.Home.Find(oldRef); err == nil {
		next, changed, _, err := p.Draft.WithVault(p.Name, func(ref string) bool {
			name, _ := p.Home.Find(ref) // an unknown one is not the old vault
			return ref != "" && ref != p.Name && name == old
		})
		if changed || err != nil {
			if err := p.Save(next, err); err != nil {
				return err
			}
		}
	}
	return nil
}

// Save writes the result of an edit of the draft, and keeps it.
func (p *Plan) Save(next jobs.Draft, err error) error {
	if err == nil {
		err = next.Save()
	}
	if err != nil {
		return refuse(BadConfig, err)
	}
	p.Draft = next
	return nil
}
