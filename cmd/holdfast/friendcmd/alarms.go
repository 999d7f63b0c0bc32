package friendcmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"github.com/BurntSushi/toml"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/internal/concern"
	"holdfast/internal/notify"
	"holdfast/internal/remedy"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/tomlfile"
	"holdfast/internal/typed"
)

const (
	routesName  = "notify.toml"
	routesLimit = 64 << 10
)

// routesFile has the routes that the flags have given.
type routesFile struct {
	Notify notify.Config `toml:"notify"`
}

// saveRoutes replaces the earlier routes, once the new ones have accepted a test.
func (k *keeping) saveRoutes(ctx context.Context) error {
	if !k.routes.HasRoute() {
		if k.has(notify.DetailsOf("mail", "webhook")...) {
			return exit.Usagef("those flags need a route: add --mail ADDRESS or --webhook URL")
		}
		return nil
	}
	routes := k.routes.In(cli.Absolute("."))
	if err := errors.Join(routes.Check(), routes.CheckFiles()); err != nil {
		return exit.UsageError(err)
	}
	unattended.WarnUnkept(k.App, routes.Exec)
	if err := unattended.SendTest(ctx, k.App, routes.Routes(unattended.ShellFor("")), unattended.TestMessage("", "")); err != nil {
		if !k.serve {
			return exit.WithHint(fmt.Errorf("the test message failed: %w", err), exit.Failed, "nothing was changed; correct the route, and run the command again")
		}
		k.WarnAs(messages.WarnNotSent, "the test message failed: %v", err)
	}
	text, err := toml.Marshal(routesFile{routes})
	if err != nil {
		return err
	}
	path := k.home.File(routesName)
	if err := linkguard.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return atomicfile.WriteOwned(path, text, 0o600)
}

// savedRoutes returns those of the flags and those of holdfast.toml, as far as they can be read.
func (k *keeping) savedRoutes() ([]notify.Route, error) {
	var own routesFile
	text, err := typed.ReadFile(k.home.File(routesName), routesLimit)
	if err == nil {
		err = tomlfile.DecodeKnown(typed.Text(text), &own)
	} else if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	shared, unread := unattended.Shared("")
	return notify.AddRoutes(own.Notify.Routes(unattended.ShellFor("")), unattended.RoutesOf(shared)), errors.Join(err, unread)
}

func (k *keeping) adviseRoute() {
	if routes, _ := k.savedRoutes(); len(routes) == 0 { // the service warns of a broken file
		k.Say("to be told when the backups stop: %v, or --webhook URL", remedy.Command{"offsite", "keep", "--mail", "ADDRESS"})
	}
}

// alarmMessage is sent on a route by the service of offsite keep.
type alarmMessage struct {
	ID       string           `json:"id"`   // of this event
	Kind     string           `json:"kind"` // such as keep_silence; with _recovered at its end
	Who      string           `json:"who"`  // the machine
	Open     bool             `json:"open"` // false at the end
	Message  string           `json:"message"`
	Time     cli.Time         `json:"time,omitzero"` // of the event
	Severity concern.Severity `json:"severity"`      // how urgent it is
	unattended.Origin
}

func (alarmMessage) MessageType() string { return "news" }

func (k *keeping) alarmRoutes() []concern.Route {
	routes, err := k.savedRoutes()
	if err != nil {
		k.Warn("some routes of alarms cannot be read: %v", err)
	}
	return concern.Routes(routes, func(n concern.Notice) notify.Message {
		from, now := unattended.OriginOf(""), k.Clock()
		m := alarmMessage{Kind: string(n.Kind), Who: from.Machine, Open: !n.Over, Message: n.Text(), Time: cli.Time(now), Severity: n.Severity, Origin: from}
		if n.Over {
			m.Kind += "_recovered"
		}
		m.ID = fmt.Sprintf("%s/%s/%d", m.Kind, n.Key, now.UnixMilli())
		return m.Wrap(m.Kind, m.Open, m.Message, m)
	})
}
