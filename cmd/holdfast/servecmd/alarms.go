package servecmd

import (
	"fmt"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/gateway"
	"holdfast/internal/concern"
	"holdfast/internal/notify"
	"holdfast/internal/remedy"
)

// alarmMessage is sent on a route by serve, for a gateway's alarm and for its end.
type alarmMessage struct {
	ID       string           `json:"id"`   // of this event
	Kind     string           `json:"kind"` // such as gateway_full; with _recovered at its end
	Who      string           `json:"who"`  // the machine
	Open     bool             `json:"open"` // false at the end
	Message  string           `json:"message"`
	Time     cli.Time         `json:"time,omitzero"` // of the event
	Severity concern.Severity `json:"severity"`      // how urgent it is
	unattended.Origin
}

func (alarmMessage) MessageType() string { return "news" }

func alarmOf(n concern.Notice, from unattended.Origin, now time.Time) notify.Message {
	m := alarmMessage{
		Kind: string(n.Kind), Who: from.Machine, Open: !n.Over, Message: n.Text(), Time: cli.Time(now), Severity: n.Severity, Origin: from,
	}
	if n.Over {
		m.Kind += "_recovered"
	}
	m.ID = fmt.Sprintf("%s/%s/%d", m.Kind, n.Key, now.UnixMilli())
	return m.Wrap(m.Kind, m.Open, m.Message, m)
}

// routes returns gateway.Config.Routes. It reads the file at each call, so that a new route needs no restart.
func (p *process) routes(a *cli.App, c gateway.Config) func() []concern.Route {
	profile, _ := c.Home.Load(c.Name) // without it the gateway does not start
	said := ""
	return func() []concern.Route {
		s, err := unattended.Shared(p.notifyFile)
		if err == nil {
			said = ""
		} else if err.Error() != said {
			said = err.Error()
			a.Warn("cannot read [notify], so the last readable routes apply: %s", said)
		}
		return concern.Routes(unattended.RoutesOf(s), func(n concern.Notice) notify.Message {
			return alarmOf(n, unattended.OriginOf(profile.Vault.String()), a.Clock())
		})
	}
}

// adviseRoute tells the person who starts a gateway if its alarms would reach no one.
func (p *process) adviseRoute(a *cli.App) {
	if s, _ := unattended.Shared(p.notifyFile); !s.Notify.Config().HasRoute() && !p.disposable { // routes warns of a broken file
		a.Say("alarms go only to this log; to get them by mail or chat, add [notify] to holdfast.toml, and run %v", remedy.Command{"watch", "test"})
	}
}
