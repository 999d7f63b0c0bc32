package timer

import (
	"context"
	"errors"
	"slices"
	"time"
)

// SavedService is a service as it was installed.
type SavedService struct {
	Scheduler Scheduler
	service   Service
	files     []File // nil if they could not be read
}

// SaveService reads the installed service that has the name of a given one.
func (s Scheduler) SaveService(ctx context.Context, v Service) SavedService {
	files, err := s.backend().installedService(ctx, v)
	if err != nil {
		files = nil
	}
	return SavedService{s, v, files}
}

// Is reports whether installing a service in a scheduler would write what was saved.
func (old SavedService) Is(s Scheduler, v Service) bool {
	files, err := s.ServiceFiles(v)
	return s == old.Scheduler && err == nil && slices.Equal(files, old.files)
}

// Restore installs and starts the saved service. It stops nothing.
func (old SavedService) Restore(ctx context.Context) error {
	if old.files == nil && !old.service.Provided {
		return old.Scheduler.StartService(ctx, old.service)
	}
	err := old.Scheduler.backend().installService(ctx, old.service, slices.Clone(old.files))
	switch {
	case err == nil || errors.Is(err, ErrNotLasting):
		return nil
	case slices.Equal(old.Scheduler.SaveService(ctx, old.service).files, old.files):
		return old.Scheduler.StartService(ctx, old.service) // what refused the new service may refuse any installation
	}
	return err
}

// installOrRestore puts an earlier timer back if the new one cannot be installed.
func installOrRestore(ctx context.Context, b backend, t Timer, files []File) error {
	old, unread := b.installed(ctx, t)
	err := b.install(ctx, t, files)
	if err == nil || unread != nil {
		return err
	}
	ctx = context.WithoutCancel(ctx)
	if now, _ := b.installed(ctx, t); !slices.Equal(now, old) { // files that cannot be read are written again
		_ = b.install(ctx, t, old) // the files come first; its error would only repeat the cause
	}
	return err
}

// waitUntil asks until done is true, and reports whether that was within a limit.
func waitUntil(ctx context.Context, limit time.Duration, done func() bool) bool {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for !done() {
		select {
		case <-ctx.Done():
			return false
		case <-time.After(100 * time.Millisecond):
		}
	}
	return true
}

func (systemd) installedService(_ context.Context, s Service) ([]File, error) {
	path, err := serviceFile(s)
	if err != nil {
		return nil, err
	}
	return readUnits(path)
}

func (c cron) installedService(_ context.Context, s Service) ([]File, error) {
	files, err := c.serviceFiles(s) // the line of the crontab is always the same, and cron may be missing
	script, unread := readFiles(files[0].Path)
	return append(script, files[1]), errors.Join(err, unread)
}

func (l launchd) installedService(ctx context.Context, s Service) ([]File, error) {
	return l.installed(ctx, s.timer())
}

func (w tasks) installedService(ctx context.Context, s Service) ([]File, error) {
	return w.installed(ctx, s.timer())
}
