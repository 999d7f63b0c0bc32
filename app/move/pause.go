package move

import (
	"context"
	"fmt"
	"os"
	"time"

	"holdfast/gateway"
	"holdfast/internal/system/timer"
)

// gatewayStop is how long a gateway's service may take to end.
const gatewayStop = 2 * time.Minute

// jobsEnd is how long the switch waits for a job, in a move that lets backups go first.
const jobsEnd = 24 * time.Hour

// service is an installed gateway of one of the old vault's profiles.
type service struct {
	timer.Service
	scheduler     timer.Scheduler
	profile, door string
}

// pause keeps this machine's writers away from the old vault.
type pause struct {
	services []service
	unlock   []func()
}

// pauseWriters stops the gateways' services, and takes each profile's locks of the gateway and of backups. A gateway
// that was started by hand gives a *gateway.RunningError. The pause must be resumed, also after an error.
func (m *Move) pauseWriters(ctx context.Context) (*pause, error) {
	p := &pause{services: m.services(ctx, m.Name)}
	if m.Stage != Copying { // an earlier run has come past the first renaming
		return p, nil
	}
	for _, name := range m.profiles() {
		if name != m.Name {
			p.services = append(p.services, m.services(ctx, name)...)
		}
		if err := m.pauseProfile(ctx, p, name); err != nil {
			return p, err
		}
	}
	return p, nil
}

func (m *Move) pauseProfile(ctx context.Context, p *pause, name string) error {
	o, stopping := m.Options, false
	for _, s := range p.services {
		if s.profile != name {
			continue
		}
		m.Events(Step{"stopping the gateway for the last differences"})
		if err := m.stop(ctx, s); err != nil {
			return fmt.Errorf("stop %s: %w", s.Name, err)
		}
		o.Wait, o.Waits, stopping = max(o.Wait, gatewayStop), nil, true
	}
	unlock, err := gateway.Exclude(ctx, gateway.Config{Home: m.Home, Name: name, Options: o}, stopping)
	if err != nil {
		return err
	}
	p.unlock = append(p.unlock, unlock)
	if unlock, err = m.Home.Lock(ctx, name, m.Options); err == nil {
		p.unlock = append(p.unlock, unlock)
	}
	return err
}

// places lists where a timer or service may be installed: in each scheduler, for this user and for the machine.
func places(visit func(s timer.Scheduler, user bool)) {
	for _, s := range timer.Schedulers() {
		if visit(s, false); s.Scoped() {
			visit(s, true)
		}
	}
}

func (m *Move) services(ctx context.Context, name string) (all []service) {
	for _, door := range []string{gateway.S3Door, gateway.IPFSDoor} {
		places(func(s timer.Scheduler, user bool) {
			if v := gateway.ServiceOf(m.Home, name, door, user); s.HasService(ctx, v) {
				all = append(all, service{v, s, name, door})
			}
		})
	}
	return all
}

func (m *Move) stop(ctx context.Context, s service) error {
	running, found := gateway.Running(ctx, m.Home, s.profile)
	err := s.scheduler.StopService(ctx, s.Service)
	if err == nil && found && s.scheduler == timer.Windows { // it ends only its script
		if p, err := os.FindProcess(running.PID); err == nil {
			_ = p.Kill() // a gateway that goes on keeps its lock, which is reported
		}
	}
	return err
}

// release gives the locks back. It can be repeated.
func (p *pause) release() {
	for _, unlock := range p.unlock {
		unlock()
	}
	p.unlock = nil
}

// resume starts the services again, on whichever vault has the moved name now. One that would serve the old vault after
// the switch stays stopped. It returns what is left for a person to do.
func (m *Move) resume(ctx context.Context, p *pause) (undone []string) {
	p.release()
	for _, s := range p.services {
		if s.profile != m.Name && m.Stage != Copying {
			undone = append(undone, fmt.Sprintf("the gateway of %s is stopped, because that name still means the old vault; "+
				"remove its %s service, and install it for vault %s", s.profile, s.door, m.Name))
		} else if err := s.scheduler.StartService(ctx, s.Service); err != nil {
			undone = append(undone, fmt.Sprintf("the gateway's service %s did not start again: %v", s.Name, err))
		}
	}
	return undone
}
