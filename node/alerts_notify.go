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
	"strings"
	"time"

	"golang.org/x/time/rate"

	"holdfast/internal/ident"
	"holdfast/internal/notify"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/shell"
	"holdfast/internal/system/trust"
	"holdfast/internal/typed"
	"holdfast/internal/visible"
	"holdfast/node/identity"
	"holdfast/node/settings"
	"holdfast/p2p"
)

const (
	// notifiedName is the file with what each route has been told. Without it standing alerts are sent again.
	notifiedName  = "notified.json"
	notifiedLimit = 4 << 20

	heartbeatEvery = 5 * time.Minute
	retryAfter     = 5 * time.Minute  // for a route that has failed
	hangsAfter     = 10 * time.Second // a route that takes so long to fail gets no further notice in that pass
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
	beat            time.Time // when ping-success was last called
}

// outlet is a route with what it has been told.
type outlet struct {
	notify.Route
	told         notify.Reminders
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
	if err == nil && c.Exec+c.PasswordFile+c.SecretFile != "" {
		err = trust.Check(filepath.Join(dir, settings.ConfigName))
	}
	if err != nil {
		return nil, fmt.Errorf("%w: notify: %w", settings.ErrConfig, err)
	}
	n := &notifier{dir: dir, name: keys.Cert.Name, peer: p2p.PeerID(keys.Cert.Node), config: c.In(dir)}
	for _, r := range n.config.Routes(n.shell) {
		n.outlets = append(n.outlets, &outlet{Route: r})
	}
	if c.PingFailure != "" {
		n.outlets = append(n.outlets, &outlet{Route: notify.PingRoute(c.PingFailure), onlyFailures: true})
	}
	n.load()
	return n, nil
}

func (n *notifier) shell(ctx context.Context, command string) *exec.Cmd {
	c := shell.Command(ctx, command)
	c.Dir = n.dir
	return c
}

func (o *outlet) id() string { return ident.SumRaw([]byte(o.Name)).Hex() }

func (n *notifier) load() {
	var stored map[string]notify.Reminders
	if p, err := typed.ReadFile(filepath.Join(n.dir, notifiedName), notifiedLimit); err != nil || json.Unmarshal(p, &stored) != nil {
		stored = nil
	}
	for _, o := range n.outlets {
		if o.told, o.room = stored[o.id()], rate.NewLimiter(rate.Every(noticeEvery), noticeBurst); o.told == nil {
			o.told = notify.Reminders{}
		}
	}
}

func (n *notifier) save() error {
	stored := map[string]notify.Reminders{}
	for _, o := range n.outlets {
		stored[o.id()] = o.told
	}
	p, err := json.Marshal(stored)
	if err != nil {
		return err
	}
	return atomicfile.WriteOwned(filepath.Join(n.dir, notifiedName), p, 0o600)
}

// sendAlerts has a loop of its own, so that a slow route does not delay the log.
func (n *Node) sendAlerts(ctx context.Context) error {
	if n.notifier == nil {
		return nil
	}
	return n.notifier.send(ctx, n.look(ctx), n.now())
}

// send tells each route what is new in a status. A notice counts as sent only after its route has accepted it.
func (n *notifier) send(ctx context.Context, s Status, now time.Time) (failed error) {
	standing, sent := n.conditions(s), false
	failed = n.heartbeat(ctx, standing, now) // first, so that no slow route makes the node look dead
	for _, o := range n.outlets {
		due := o.told.Due(standing, func(key string) bool { return s.judges(key, now) }, now)
		if now.Sub(o.failed).Abs() < retryAfter {
			continue
		}
		for _, notice := range due {
			fresh := notice.Urgent && !notice.Over && !notice.Reminder
			if o.onlyFailures && !notice.Urgent || !fresh && !o.room.AllowN(now, 1) {
				continue
			}
			if !o.onlyFailures || !notice.Over {
				began := time.Now()
				if err := o.Send(ctx, n.noticeMessage(notice, now)); err != nil {
					if failed, o.failed = errors.Join(failed, err), now; time.Since(began) > hangsAfter {
						break
					}
					continue
				}
			}
			o.told.Sent(notice, now)
			sent = true
		}
	}
	if sent {
		failed = errors.Join(failed, n.save())
	}
	return failed
}

// heartbeat tells a monitor that the node runs and has no critical alert.
func (n *notifier) heartbeat(ctx context.Context, standing []notify.Condition, now time.Time) (failed error) {
	if slices.ContainsFunc(standing, func(c notify.Condition) bool { return c.Urgent }) || now.Sub(n.beat).Abs() < heartbeatEvery {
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

// hintSeparator stands between an alert's text and its advice.
const hintSeparator = "; next: "

// conditions are the alerts that need an operator. A key leaves out the severity, so that an alert
// that gets worse has not ended.
func (n *notifier) conditions(s Status) (all []notify.Condition) {
	for _, a := range s.Alerts {
		if a.Severity == Info {
			continue
		}
		hint := strings.ReplaceAll(a.Hint, "--dir DIR", "--dir "+shell.Quote(n.dir))
		if hint == "" {
			hint = "holdfast node doctor --dir " + shell.Quote(n.dir)
		}
		all = append(all, notify.Condition{Key: a.Category + " " + ident.SumRaw([]byte(a.about)).Hex()[:16], Urgent: a.Severity == Critical, Text: notify.Redact(a.Text) + hintSeparator + hint})
	}
	return all
}

// judges reports whether the status would have an alert if its cause stood. Without its volumes a node
// sees little else, and after a start it needs time to hear from other nodes.
func (s Status) judges(key string, now time.Time) bool {
	switch category, _, _ := strings.Cut(key, " "); category {
	case "certificate", "roster", "allowance", "configuration":
		return true
	case "network", "copy", "clock", "votes":
		if now.Sub(s.Started).Abs() < settleTime {
			return false
		}
	}
	return serves(s.State) && len(s.Volumes) > 0
}

func (n *notifier) noticeMessage(notice notify.Notice, now time.Time) notify.Message {
	m := alertMessage{Kind: "node_alert", Open: true, Severity: Warning}
	if m.Category, _, _ = strings.Cut(notice.Key, " "); notice.Urgent {
		m.Severity = Critical
	}
	switch since := typed.FormatTime(notice.Since); {
	case notice.Over:
		what, _, _ := strings.Cut(notice.Text, hintSeparator)
		m.Kind, m.Open, m.Message = "node_recovered", false, fmt.Sprintf("node %s has RECOVERED from its alert of %s: %s", n.name, since, what)
	case notice.Reminder:
		m.Message = fmt.Sprintf("node %s, %s since %s: %s", n.name, m.Severity, since, notice.Text)
	default:
		m.Message = fmt.Sprintf("node %s, %s: %s", n.name, m.Severity, notice.Text)
	}
	m.ID = fmt.Sprintf("%s/%s/%d", m.Kind, strings.ReplaceAll(notice.Key, " ", "/"), now.Unix())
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
	c, unread := settings.ReadConfig(dir)
	keys, noKeys := identity.ReadKeys(dir)
	n, refused := newNotifier(dir, c.Notify, keys)
	if err := errors.Join(unread, noKeys, refused); err != nil {
		return []Finding{bad(check, hint, "%v", err)}
	}
	if n == nil {
		return []Finding{bad(check, "add a [notify] table with mail, webhook or exec", "node.toml has no route for alerts")}
	}
	now := time.Now()
	m := n.message(alertMessage{ID: fmt.Sprint("node_test/", now.UnixMilli()), Kind: "node_test", Message: "test message of node " + n.name + "; nothing to do"}, now)
	routes, untested := n.config.TestRoutes(n.shell)
	for _, r := range routes {
		if err := r.Send(ctx, m); err != nil {
			found = append(found, bad(check, hint, "%v", err))
		} else {
			found = append(found, good(check, "%s has accepted a test message", r.Label))
		}
	}
	for _, url := range untested {
		found = append(found, skipped(check, "%s is not called: the monitor would take a test for a result", url))
	}
	return found
}
