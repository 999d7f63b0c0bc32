package timer

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"

	"holdfast/internal/lazy"
)

const confinement = `
# What it can see and write.
ProtectSystem=strict
ReadWritePaths=%s
ProtectHome=yes
PrivateTmp=yes
PrivateDevices=yes
ProtectProc=invisible
ProtectClock=yes
ProtectHostname=yes
ProtectKernelLogs=yes
ProtectKernelModules=yes
ProtectKernelTunables=yes
ProtectControlGroups=yes

# What it can be and do: nothing but files in its folder and TCP.
CapabilityBoundingSet=
AmbientCapabilities=
PrivateUsers=yes
RestrictNamespaces=yes
RestrictRealtime=yes
RestrictSUIDSGID=yes
LockPersonality=yes
MemoryDenyWriteExecute=yes
RemoveIPC=yes
KeyringMode=private
DevicePolicy=closed
RestrictAddressFamilies=AF_INET AF_INET6 AF_UNIX AF_NETLINK
SystemCallArchitectures=native
SystemCallFilter=@system-service
SystemCallFilter=~@privileged @resources @mount @swap @reboot @debug @cpu-emulation @obsolete
SystemCallErrorNumber=EPERM
`

// Unit returns the service as systemd reads it.
func (s Service) Unit() string {
	var b strings.Builder
	fmt.Fprintf(&b, "[Unit]\nDescription=%s\n", s.What)
	if !s.User { // a user's systemd knows neither these targets nor the mounts
		b.WriteString("Wants=network-online.target\nAfter=network-online.target time-sync.target\n" + s.mountLines())
	}
	b.WriteString("StartLimitIntervalSec=0\n\n[Service]\nType=exec\n")
	if s.Account != "" {
		fmt.Fprintf(&b, "User=%s\n", s.Account)
	}
	path, _ := serviceFile(s) // serviceFiles reports that
	env, _ := unitEnvironment(path, s.Env)
	b.WriteString(env)
	fmt.Fprintf(&b, "ExecStart=%s\nRestart=on-failure\nRestartSec=%d\nRestartPreventExitStatus=%s\nTimeoutStopSec=%d\n",
		strings.ReplaceAll(plainWords(s.Args...), "$", "$$"), int(restartAfter.Seconds()), numbers(s.Final, " "), int(stopWithin.Seconds()))
	b.WriteString("LimitNOFILE=65536\nLimitCORE=0\nUMask=0077\nNoNewPrivileges=yes\n")
	if s.Confined {
		fmt.Fprintf(&b, confinement, plainWords(s.Data))
	}
	return b.String() + "\n[Install]\nWantedBy=" + servicesTarget(s.User) + "\n"
}

var plainWord = lazy.Regexp(`^[\w/.-]+$`)

// plainWords is unitWords without quotes where none are needed.
func plainWords(texts ...string) string {
	words := make([]string, len(texts))
	for i, text := range texts {
		words[i] = text
		if !plainWord().MatchString(text) {
			words[i] = unitWords(texts[i : i+1])
		}
	}
	return strings.Join(words, " ")
}

func numbers(all []int, between string) string {
	texts := make([]string, len(all))
	for i, n := range all {
		texts[i] = strconv.Itoa(n)
	}
	return strings.Join(texts, between)
}

// unitPaths returns a service's own unit, and the link by which it is enabled.
func unitPaths(s Service) (unit, link string, err error) {
	dir, err := unitDir(s.User)
	return filepath.Join(dir, s.Name+".service"), filepath.Join(dir, servicesTarget(s.User)+".wants", s.Name+".service"), err
}

// serviceFile returns the file that an installation writes: the unit, or the drop-in of a provided one.
func serviceFile(s Service) (string, error) {
	unit, _, err := unitPaths(s)
	if s.Provided {
		return filepath.Join(unit+".d", "50-holdfast-environment.conf"), err
	}
	return unit, err
}

func (systemd) serviceFiles(s Service) ([]File, error) {
	path, err := serviceFile(s)
	env, logins := unitEnvironment(path, s.Env)
	switch {
	case !s.Provided:
		return append([]File{{path, s.Unit()}}, logins...), err
	case len(s.Env) > 0:
		return append([]File{{path, "[Service]\n" + env}}, logins...), err
	}
	return nil, err
}

// installService does not restart a service that runs: a changed unit applies from its next start.
func (systemd) installService(ctx context.Context, s Service, files []File) error {
	path, err := serviceFile(s)
	isNew := !s.Provided && !exists(path)
	if err == nil && len(files) == 0 {
		err = removeFiles(path, path+loginsExtension)
	} else if err == nil {
		err = writeUnits(files)
	}
	if err == nil && staysWithoutManager(ctx, s.User) {
		if err := enableOnDisk(path, servicesTarget(s.User)); err != nil {
			return err
		}
		return fmt.Errorf("%w, nor now, until an administrator runs: %s", ErrNotLasting, LingerCommand())
	}
	if err == nil {
		err = systemctl(ctx, s.timer(), "daemon-reload")
	}
	if err == nil {
		err = systemctl(ctx, s.timer(), "enable", "--now", s.Name+".service")
	}
	if err != nil && isNew {
		unit, link, _ := unitPaths(s) // it has not failed for the files
		return errors.Join(err, removeFiles(unit, link, unit+loginsExtension))
	}
	if err != nil || !s.User {
		return err
	}
	if err := Linger(ctx); err != nil {
		return fmt.Errorf("%w, and stops when you log out; to change that: %s (%w)", ErrNotLasting, LingerCommand(), err)
	}
	return nil
}

// removeService removes the unit also if systemd does not answer.
func (d systemd) removeService(ctx context.Context, s Service) error {
	_, link, err := unitPaths(s)
	if err != nil || !d.hasService(ctx, s) {
		return err
	}
	written, _ := serviceFile(s) // it has not failed for the link
	own := []string{link, written, written + loginsExtension}
	if !systemdRuns(ctx, s.User) || lacksManager(ctx, s.User) {
		return removeFiles(own...)
	}
	if err := systemctl(ctx, s.timer(), "disable", "--now", s.Name+".service"); err != nil {
		return err
	}
	return errors.Join(removeFiles(own...), systemctl(ctx, s.timer(), "daemon-reload"))
}

func (systemd) hasService(_ context.Context, s Service) bool {
	unit, link, err := unitPaths(s)
	return err == nil && (exists(link) || !s.Provided && exists(unit))
}
