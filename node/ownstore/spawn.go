package ownstore

import (
	"os"
	"os/exec"
	"path/filepath"

	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/shell"
)

// logLimit is the size from which a start begins a new log.
const logLimit = 8 << 20

// spawn starts a process that outlives this one and its terminal, and keeps none of its files open.
func (s Store) spawn(command []string) error {
	path := s.file("log")
	if info, err := os.Stat(path); err == nil && info.Size() > logLimit {
		_ = linkguard.Rename(path, path+".old") // or else it grows on
	}
	log, err := linkguard.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	home := resolved(s.Home)
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Env = append(os.Environ(), "HOLDFAST_HOME="+home)
	cmd.Dir = filepath.VolumeName(home) + string(filepath.Separator)
	cmd.Stderr = log
	shell.Detach(cmd)
	if err := cmd.Start(); err != nil {
		return err
	}
	go func() { _ = cmd.Wait() }() // it ends with the child or with this program, and leaves no zombie
	return nil
}
