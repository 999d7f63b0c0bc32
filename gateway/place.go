package gateway

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/typed"
	"holdfast/internal/webpage"
	"holdfast/vault/local"
)

const (
	maxPlace  = 64 << 10
	lockEvery = 100 * time.Millisecond
)

// Process describes the gateway that writes on this machine.
type Process struct {
	PID   int               `json:"pid"`
	Admin string            `json:"admin"` // HOST:PORT
	Doors map[string]string `json:"doors"` // each door's URL by its name
}

// place is the private file through which commands find that gateway. It counts only while the lock is held.
type place struct {
	Process
	Token string `json:"token"`
}

// RunningError refuses a second writing gateway of one profile.
type RunningError struct{ Process }

func (e *RunningError) Error() string {
	return fmt.Sprintf("a gateway of this vault already runs on this machine, as process %d", e.PID)
}

// announce writes the file. Only the holder of the lock does.
func (g *Gateway) announce() error {
	if g.cfg.ReadOnly {
		return nil
	}
	p := place{Process{os.Getpid(), g.admin.listener.Addr().String(), map[string]string{}}, g.admin.token}
	for _, d := range g.doors {
		p.Doors[d.Name] = d.URL
	}
	data, err := json.Marshal(p)
	if err == nil {
		err = atomicfile.WriteOwned(g.cfg.placeFile(), data, 0o600)
	}
	if err != nil {
		return fmt.Errorf("open control channel: %w", err)
	}
	return nil
}

// withdraw removes the file before the port is given up, so that no command sends its input to another program.
func (g *Gateway) withdraw() error {
	if g.cfg.ReadOnly {
		return nil
	}
	return g.cfg.removePlace()
}

func (c Config) placeFile() string { return c.Home.GatewayFile(c.Name) }

func (c Config) removePlace() error {
	if err := linkguard.Remove(c.placeFile()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("close control channel: %w", err)
	}
	return nil
}

// readPlace returns nil unless the file is whole and names a port of this machine.
func (c Config) readPlace() *place {
	var p place
	data, err := typed.ReadFile(c.placeFile(), maxPlace)
	if err != nil || json.Unmarshal(data, &p) != nil || !webpage.IsLoopback(p.Admin) {
		return nil
	}
	return &p
}

// enter returns either the profile's gateway lock, or the gateway that has it. While a command has the lock,
// or a gateway that is stopping, it waits as long as the options say, and then fails with local.ErrBusy.
func (c Config) enter(ctx context.Context) (unlock func(), running *place, err error) {
	for began, told := time.Now(), false; ; {
		unlock, running, err = c.tryEnter(ctx)
		if !errors.Is(err, local.ErrBusy) || time.Since(began) >= c.Options.Wait {
			return unlock, running, err
		}
		if !told && c.Options.Waits != nil {
			told = true
			c.Options.Waits()
		}
		if !bg.Sleep(ctx, lockEvery) {
			return nil, nil, ctx.Err()
		}
	}
}

func (c Config) tryEnter(ctx context.Context) (unlock func(), running *place, err error) {
	unlock, err = local.LockFile(ctx, c.placeFile()+".lock", c.Name, local.Options{})
	if errors.Is(err, local.ErrBusy) {
		if running = c.readPlace(); running != nil {
			return nil, running, nil
		}
	}
	if err != nil {
		return nil, nil, err
	}
	if err := c.removePlace(); err != nil { // that of a gateway which was killed
		unlock()
		return nil, nil, err
	}
	return unlock, nil, nil
}

// running returns the gateway that writes on this machine, or nil. It does not wait.
func (c Config) running(ctx context.Context) *place {
	if c.readPlace() == nil {
		return nil
	}
	unlock, p, _ := c.tryEnter(ctx) // after an error none can be reached
	if unlock != nil {
		unlock()
	}
	return p
}

// Running returns the gateway that writes for a profile on this machine, if there is one.
func Running(ctx context.Context, h local.Home, name string) (Process, bool) {
	if p := (Config{Home: h, Name: name}).running(ctx); p != nil {
		return p.Process, true
	}
	return Process{}, false
}

// Idle reports whether no gateway or command is a profile's writer, not even one that is stopping.
func Idle(ctx context.Context, h local.Home, name string) bool {
	unlock, _, _ := Config{Home: h, Name: name}.tryEnter(ctx) // after an error it is not known to be
	if unlock != nil {
		unlock()
	}
	return unlock != nil
}
