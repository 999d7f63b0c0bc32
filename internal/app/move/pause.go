package move

import (
	"context"
	"fmt"
	"os"
	"time"

	"holdfast/internal/gateway"
	"holdfast/internal/system/timer"
)

// gatewayStop is how long a gateway's service may take to end.
const gatewayStop = 2 * time.Minute

// service is an installed gateway.
type service struct {
	timer.Service
	scheduler timer.Scheduler
}

// pause keeps this machine's writers away from the vault that has the moved name.
type pause struct {
	services []service
	unlock   []func()
}

// pauseWriters stops the gateway's services, and takes the locks of the gateway and of backups. A gateway that was
// started by hand gives a *gateway.RunningError. The pause must be ended, also after an error.
func (m *Move) pauseWriters(ctx context.Context) (*pause, error) {
	p := &pause{services: m.services(ctx)}
	if !has(m.Home, m.Name, m.Old) { // an earlier run has come past the first renaming
		return p, nil
	}
	o := m.Options
	for _, s := range p.services {
		m.Step("stopping the gateway for the last differences")
		if err := m.stop(ctx, s); err != nil {
			return p, fmt.Errorf("stop %s: %w", s.Name, err)
		}
		o.Wait, o.Waits = max(o.Wait, gatewayStop), nil
	}
	unlock, err := gateway.Exclude(ctx, gateway.Config{Home: m.Home, Name: m.Name, Options: o}, len(p.services) > 0)
	if err != nil {
		return p, err
	}
	p.unlock = append(p.unlock, unlock)
	if unlock, err = m.Home.Lock(ctx, m.Name, m.Options); err == nil {
		p.unlock = append(p.unlock, unlock)
	}
	return p, err
}

// places lists where a timer or service may be installed: in each scheduler, for this user and for the machine.
func places(visit func(s timer.Scheduler, user bool)) {
	for _, s := range timer.Schedulers() {
		if visit(s, false); s.Scoped() {
			visit(s, true)
		}
	}
}

func (m *Move) services(ctx context.Context) (all []service) {
	for _, door := range []string{gateway.S3Door, gateway.IPFSDoor} {
		places(func(s timer.Scheduler, user bool) {
			if v := gateway.ServiceOf(m.Home, m.Name, door, user); s.HasService(ctx, v) {
				all = append(all, service{v, s})
			}
		})
	}
	return all
}

func (m *Move) stop(ctx context.Context, s service) error {
	running, found := gateway.Running(ctx, m.Home, m.Name)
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

// end starts the services again, on whichever vault has the name now. It returns what has failed.
func (p *pause) end(ctx context.Context) (undone []string) {
	p.release()
	for _, s := range p.services {
		if err := s.scheduler.StartService(ctx, s.Service); err != nil {
			undone = append(undone, fmt.Sprintf("the gateway's service %s did not start again: %v", s.Name, err))
		}
	}
	return undone
}
