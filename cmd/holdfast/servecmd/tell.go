package servecmd

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"holdfast/bucket/tablestore"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/gateway"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/vault/charters"
)

const day = 24 * 60 * 60 // seconds

// servingMessage is printed by serve for each protocol when it listens.
type servingMessage struct {
	Protocol string `json:"protocol"`  // such as s3
	Vault    string `json:"vault"`     // its name on this machine
	Endpoint string `json:"endpoint"`  // the URL for clients
	Listen   string `json:"listen"`    // the address on which it listens
	Admin    string `json:"admin"`     // the URL of health and metrics
	ReadOnly bool   `json:"read_only"` // the gateway accepts no writes
}

func (servingMessage) MessageType() string { return "gateway_serving" }

// stateMessage is printed by serve at the end of its start, and whenever its state changes.
type stateMessage struct {
	Ready    bool   `json:"ready"`             // the gateway does what it was started for
	Writable bool   `json:"writable"`          // it accepts writes
	Stale    bool   `json:"stale"`             // reads may lack acknowledged writes
	Why      string `json:"why,omitempty"`     // the reason for this state
	Standby  bool   `json:"standby,omitempty"` // the other gateway of its pair writes
}

func (stateMessage) MessageType() string { return "gateway_state" }

// stoppedMessage is printed by serve when it has stopped.
type stoppedMessage struct {
	Clean bool `json:"clean"` // nothing has failed, such as the last commit
}

func (stoppedMessage) MessageType() string { return "gateway_stopped" }

// teller prints what happens to a gateway. What comes before the end of the start is held back until then.
type teller struct {
	a        *cli.App
	readOnly bool
	at       time.Time // of --at

	mu        sync.Mutex
	begun     bool
	held      []func()
	takesOver bool  // and has not said yet that it has
	retention int64 // in seconds
}

func (t *teller) inOrder(tell func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.begun {
		tell()
	} else {
		t.held = append(t.held, tell)
	}
}

func (t *teller) serving(vault string, d gateway.Door, admin string) {
	t.a.Report(servingMessage{d.Name, vault, d.URL, d.Listener.Addr().String(), admin, t.readOnly}, func() {
		if t.readOnly {
			t.a.Printf("serving vault %s at %s (%s, read-only)\n", vault, d.URL, d.Name)
		} else {
			t.a.Printf("serving vault %s at %s (%s)\n", vault, d.URL, d.Name)
		}
	})
}

func (t *teller) started(s gateway.Status, admin string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.a.Say("health and metrics: %s/readyz and /metrics", admin)
	t.state(s)
	for _, tell := range t.held {
		tell()
	}
	t.begun, t.held = true, nil
}

func (t *teller) changed(s gateway.Status) { t.inOrder(func() { t.state(s) }) }

func (t *teller) state(s gateway.Status) {
	t.a.Record(stateMessage{s.Ready, s.Writable, s.Stale, s.Why, s.Standby})
	switch {
	case !s.Open:
		t.a.Warn("requests get 503 until the vault can be reached; the gateway keeps trying: %s", s.Why)
	case s.Standby:
		t.a.Say("%s; requests get 503 until it takes over", s.Why)
	case s.Writable && !s.Stale:
		t.a.Say("ready for reads and writes")
		t.afterTakeover()
	case t.readOnly && s.Trouble == nil && !t.at.IsZero():
		t.a.Say("ready for reads of the buckets as they were at %s", typed.FormatTime(t.at))
	case t.readOnly && !s.Loaded:
		t.a.Warn("requests get 503 until the buckets can be read: %s", s.Why)
		t.a.Say("next: if that lasts, serve an earlier state with --read-only --at TIME")
	case t.readOnly && s.Trouble == nil:
		t.a.Say("ready for reads, which may lag behind the gateway that writes")
	case t.readOnly, s.Writable:
		t.a.Warn("reads may lack the newest writes: %s", s.Why)
	case errors.Is(s.Trouble, tablestore.ErrOtherWriter):
		t.a.Warn("this gateway has been replaced, and only reads from now on: %s", s.Why)
	case errors.As(s.Trouble, new(*tablestore.UnheardError)):
		t.a.Warn("writes are refused for now: %s", s.Why)
		t.a.Say("next: %v", gateways.HintWithout())
	default:
		t.a.Warn("writes are refused for now: %s", s.Why)
	}
}

func (t *teller) afterTakeover() {
	if !t.takesOver {
		return
	}
	t.takesOver = false
	t.a.Say("later starts need no --take-over; if the old gateway's machine is lost, revoke its device: %v",
		remedy.Command{"vault", "device", "revoke", "DEVICE", "--phrase-file", "KIT"})
	t.a.Say("a replaced gateway's last commits never expire; to free their space after the retention: %v",
		remedy.Command{"bucket", "forget", "--older-than", fmt.Sprintf("%dd", (t.retention+day-1)/day)})
}

func (t *teller) opened(f gateway.Facts) {
	t.mu.Lock()
	t.retention = f.Charter.Retention
	t.mu.Unlock()
	t.inOrder(func() {
		if t.readOnly {
			return
		}
		if f.Warning != "" {
			t.a.Warn("%s", f.Warning)
		}
		if f.Charter.Expiry == (ledger.Expiry{}) {
			t.a.Warn("automatic expiry is off, so deleted and overwritten data takes space until its deletion is approved; %v", charters.TurnOnExpiry(f.Charter))
		}
		if f.BacksUp {
			t.a.Warn("this device also makes backups, and a restart of the gateway has to wait for one that runs; give the gateway a device of its own, in another %s: %v",
				cli.EnvHome, remedy.Command{"vault", "join", "--rights", "gateway", "--phrase-file", "KIT"})
		}
	})
}

func (t *teller) stopped(clean bool) {
	t.a.Record(stoppedMessage{clean})
	t.a.Say("stopped")
}
