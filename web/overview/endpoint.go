package overview

import (
	"context"
	"fmt"
	"os"
	"time"

	"holdfast/gateway"
	"holdfast/internal/system/timer"
)

// Endpoint returns the URL of the S3 gateway that runs for the vault on this machine; empty if there is none.
func (v Vault) Endpoint(ctx context.Context) string {
	p, _ := gateway.Running(ctx, v.Home, v.Name)
	return p.Doors[gateway.S3Door]
}

// ResumeGateway starts the S3 gateway's service with the flags that it has, and reports false if none is installed.
func (v Vault) ResumeGateway(ctx context.Context) (installed bool, err error) {
	service := gateway.ServiceOf(v.Home, v.Name, gateway.S3Door, os.Geteuid() != 0)
	for _, scheduler := range timer.Schedulers() {
		if !scheduler.HasService(ctx, service) {
			continue
		}
		if err = scheduler.StartService(ctx, service); err == nil {
			err = v.awaitGateway(ctx)
		}
		if err != nil {
			err = fmt.Errorf("start gateway: %w; %s", err, scheduler.ServiceLog(service))
		}
		return true, err
	}
	return false, nil
}

func (v Vault) awaitGateway(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for {
		_, err := gateway.ProbeWriter(ctx, v.Home, v.Name)
		if err == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(200 * time.Millisecond):
		}
	}
}
