package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/time/rate"

	"holdfast/internal/concern"
	"holdfast/internal/ident"
	"holdfast/internal/notify"
	"holdfast/internal/remedy"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/shell"
	"holdfast/internal/typed"
	"holdfast/internal/visible"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/p2p"
)

const (
	// notifiedName is the file with what each route has been told. Without it standing alerts are sent again.
	notifiedName = "notified.json"

	heartbeatEvery = 5 * time.Minute
	retryAfter     = 5 * time.Minute // for a route that has failed
	settleTime     = aloneFor + 5*time.Minute

	// A route takes so many messages at once, then one in each interval. A new critical alert never waits.
	noticeBurst = 10
	noticeEvery = 10 * time.Minute
)

// alertMessage is what a command or a plain webhook receives from a node.
type alertMessage struct {
	Type     string    `json:"message_type"`
	V        int       `json:"v"`
	ID       string    `json:"id"`
	Kind     string    `json:"kind"` // node_alert, node_recovered or node_test
	Who      string    `json:"who"`
	Open     bool      `json:"open"`
	Message  string    `json:"message"`
	Time     time.Time `json:"time"`
	Node     string    `json:"node"` // its peer ID
	Machine  string    `json:"machine"`
	Category string    `json:"category,omitempty"`
	Severity Severity  `json:"severity,omitempty"`
}

// notifier sends a node's alerts on the routes of node.toml. One goroutine uses it.
type notifier struct {
	dir, name, peer string
	config          notify.Config
	outlets         []*outlet
	teller          concern.Teller
	beat            time.Time // when ping-success was last called
}

// outlet is a route with its pace.
type outlet struct {
	notify.Route
	onlyFailures bool // it is ping-failure
	room         *rate.Limiter
	failed       time.Time
}

// newNotifier returns nil if the table has no route. A command runs, and a secret is read, only if
// no other user can change node.toml.
func newNotifier(dir string, c notify.Config, keys identity.Keyring) (*notifier, error) {
	if !c.HasRoute() && c.PingStart+c.PingSuccess+c.PingFailure == "" {
		return nil, nil
	}
	dir, err := filepath.Abs(dir)
	needsTrust := c.Exec != "" || len(c.Files()) > 0
	if err == nil && needsTrust {
		err = linkguard.CheckTrusted(filepath.Join(dir, nodeconfig.ConfigName))
	}
	if err != nil {
		return nil, fmt.Errorf("%w: notify: %w", nodeconfig.ErrConfig, err)
	}
	n := &notifier{dir: dir, name: keys.Cert.Name, peer: p2p.PeerID(keys.Cert.Node), config: c.In(dir)}
	n.teller.File = filepath.Join(dir, notifiedName)
	for _, r := range n.config.Routes(n.shell) {
		n.outlets = append(n.outlets, newOutlet(r, false))
	}
	if c.PingFailure != "" {
		n.outlets = append(n.outlets, newOutlet(notify.PingRoute(c.PingFailure), true))
	}
	return n, nil
}

func (n *notifier) shell(ctx context.Context, command string) *exec.Cmd {
	c := shell.Command(ctx, command)
	c.Dir = n.dir
	return c
}

func newOutlet(r notify.Route, onlyFailures bool) *outlet {
	return &outlet{Route: r, onlyFailures: onlyFailures, room: rate.NewLimiter(rate.Every(noticeEvery), noticeBurst)}
}

// errLater leaves a notice due without a failure.
var errLater = errors.New("the notice is sent later")

// pass sends a notice, unless it must wait or is not for this route.
func (o *outlet) pass(ctx context.Context, notice concern.Notice, m notify.Message, now time.Time) error {
	critical := notice.Severity == concern.Critical
	fresh := critical && !notice.Over && !notice.Reminder
	switch {
	case o.onlyFailures && (!critical || notice.Over):
		return nil
	case !fresh && !o.room.AllowN(now, 1):
		return errLater
	}
	return o.Send(ctx, m)
}

// sendAlerts has a loop of its own, so that a slow route does not delay the log.
func (n *Node) sendAlerts(ctx context.Context) error {
	if n.notifier == nil {
		return nil
	}
	return n.notifier.send(ctx, n.look(ctx), n.now())
}

// send tells each route what is new in a status.
func (n *notifier) send(ctx context.Context, s Status, now time.Time) (failed error) {
	look := concern.Look{Time: now, Concerns: n.concerns(s), Judged: func(k concern.Kind) bool { return s.judges(k, now) }}
	failed = n.heartbeat(ctx, look.Concerns, now) // first, so that no slow route makes the node look dead
	var routes []concern.Route
	for _, o := range n.outlets {
		resting := now.Sub(o.failed).Abs() < retryAfter
		routes = append(routes, concern.Route{Name: o.Name, Send: func(ctx context.Context, notice concern.Notice) error {
			if resting {
				return errLater
			}
			err := o.pass(ctx, notice, n.noticeMessage(notice, now), now)
			if err == nil || errors.Is(err, errLater) {
				return err
			}
			failed, o.failed = errors.Join(failed, err), now
			return errLater
		}})
	}
	if err := n.teller.Tell(ctx, routes, look); !errors.Is(err, errLater) {
		failed = errors.Join(failed, err)
	}
	return failed
}

// heartbeat tells a monitor that the node runs and has no critical alert. A vault's margin is no fault of this node.
func (n *notifier) heartbeat(ctx context.Context, standing []concern.Concern, now time.Time) (failed error) {
	critical := func(c concern.Concern) bool { return c.IsCritical() && c.Kind != categoryMargin }
	if slices.ContainsFunc(standing, critical) || now.Sub(n.beat).Abs() < heartbeatEvery {
		return nil
	}
	if n.beat.IsZero() && n.config.PingStart != "" {
		failed = notify.PingRoute(n.config.PingStart).Send(ctx, notify.Message{})
	}
	if n.beat = now; n.config.PingSuccess != "" {
		failed = errors.Join(failed, notify.PingRoute(n.config.PingSuccess).Send(ctx, notify.Message{}))
	}
	return failed
}

// concerns are the alerts that need an operator, with next steps that work in any folder.
func (n *notifier) concerns(s Status) (all []concern.Concern) {
	for _, a := range s.Alerts {
		if a.Severity == Info {
			continue
		}
		next := a.Remedy
		if next.IsZero() {
			next = remedy.Command{"node", "doctor", "--dir", "DIR"}.Step()
		}
		if a.ownersToEnd { // an owner who has moved to a new vault never will
			a.Severity = Severity(concern.Note)
		}
		all = append(all, concern.Concern{
			Kind: concern.Kind(a.Category), Key: ident.SumRaw([]byte(a.about)).Hex()[:16], Severity: concern.Severity(a.Severity),
			Subject: notify.Redact(a.Text), Wait: a.wait, Occasion: a.occasion,
		}.With(next.Each(n.withFolder)))
	}
	return all
}

// judges reports whether the status would have an alert if its cause stood. Without its volumes a node
// sees little else, and after a start it needs time to hear from other nodes.
func (s Status) judges(category concern.Kind, now time.Time) bool {
	switch category {
	case "certificate", "roster", "allowance", "configuration":
		return true
	case "network", "copy", "clock", "votes", categoryMargin:
		if now.Sub(s.Started).Abs() < settleTime {
			return false
		}
	case categoryBackups: // if the file of its alarms was lost, the node raises them again once it has caught up
		if s.Backups == nil || now.Sub(s.Started).Abs() < settleTime {
			return false
		}
	}
	return serves(s.State) && len(s.Volumes) > 0
}

func (n *notifier) noticeMessage(notice concern.Notice, now time.Time) notify.Message {
	m := alertMessage{Kind: "node_alert", Open: true, Category: string(notice.Kind), Severity: Severity(notice.Severity)}
	if !notice.NeedsPerson() {
		m.Severity = Info
	}
	switch since := typed.FormatTime(notice.Since); {
	case notice.Over:
		m.Kind, m.Open = "node_recovered", false
		m.Message = fmt.Sprintf("node %s has RECOVERED from its alert of %s: %s", n.name, since, notice.Subject)
	case notice.Reminder:
		m.Message = fmt.Sprintf("node %s, %s since %s: %s", n.name, m.Severity, since, notice.Concern)
	default:
		m.Message = fmt.Sprintf("node %s, %s: %s", n.name, m.Severity, notice.Concern)
	}
	m.ID = fmt.Sprintf("%s/%s/%s/%d", m.Kind, notice.Kind, notice.Key, now.Unix())
	return n.message(m, now)
}

func (n *notifier) message(m alertMessage, now time.Time) notify.Message {
	m.Type, m.V, m.Who, m.Node, m.Time = "news", 1, n.name, n.peer, now
	m.Machine, _ = os.Hostname() // the message goes out without it too
	line, err := json.Marshal(m)
	if err != nil { // the clock is beyond the year 9999
		return n.message(m, time.Time{})
	}
	return notify.Message{Kind: m.Kind, Open: m.Open, Text: m.Message, Node: n.dir, Machine: m.Machine, JSON: visible.JSON(line)}
}

// ExamineRoutes sends a test message on each route in the [notify] table of a node, which need not run.
func ExamineRoutes(ctx context.Context, dir string) (found []Finding) {
	const check, hint = "notify", "correct [notify] in node.toml, and test it again as the node's user"
	c, unread := nodeconfig.ReadConfig(dir)
	keys, noKeys := identity.ReadKeys(dir)
	n, refused := newNotifier(dir, c.Notify, keys)
	if err := errors.Join(unread, noKeys, refused); err != nil {
		return []Finding{bad(check, remedy.Remedy{Text: hint}, "%v", err)}
	}
	if n == nil {
		return []Finding{bad(check, remedy.Stepf("add a [notify] table with mail, webhook or exec"), "node.toml has no route for alerts")}
	}
	now := time.Now()
	m := n.message(alertMessage{ID: fmt.Sprint("node_test/", now.UnixMilli()), Kind: "node_test", Message: "test message of node " + n.name + "; nothing to do"}, now)
	routes, untested := n.config.TestRoutes(n.shell)
	for _, r := range routes {
		if err := r.Send(ctx, m); err != nil {
			found = append(found, bad(check, remedy.Remedy{Text: hint}, "%v", err))
		} else {
			found = append(found, good(check, "%s has accepted a test message", r.Label))
		}
	}
	for _, url := range untested {
		found = append(found, skipped(check, "%s is not called: the monitor would take a test for a result", url))
	}
	return found
}

// withFolder puts the node's folder in the place of --dir DIR.
func (n *notifier) withFolder(c remedy.Command) remedy.Command {
	at := slices.Index(c, "--dir")
	if at < 0 || !slices.Equal(c[at:min(at+2, len(c))], []string{"--dir", "DIR"}) {
		return c
	}
	return slices.Replace(slices.Clone(c), at+1, at+2, n.dir)
}
