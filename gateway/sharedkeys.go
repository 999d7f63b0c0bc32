package gateway

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"time"

	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
)

// This file lets a command at a standby find out whether the writer reads the same key file, and not a copy of it.
// The command puts a probe beside the file, and only the writer removes it.

const (
	keyProbeTime = 5 * watchEvery
	keyProbeLook = 100 * time.Millisecond
)

// probeBeside returns false for a file that is no link, since only links lead to a shared one.
func probeBeside(keyFile string) (string, bool) {
	if _, err := os.Readlink(keyFile); err != nil {
		return "", false
	}
	target, err := linkguard.EvalSymlinks(keyFile)
	return target + ".probe", err == nil
}

// WriterReads reports whether the gateway that writes has shown within a few seconds that it follows a file of keys or tokens.
func WriterReads(ctx context.Context, keyFile string) bool {
	probe, isLink := probeBeside(keyFile)
	if !isLink || atomicfile.WriteOwned(probe, nil, 0o600) != nil {
		return false
	}
	defer linkguard.Remove(probe) //nolint:errcheck // the writer may have removed it
	ctx, cancel := context.WithTimeout(ctx, keyProbeTime)
	defer cancel()
	tick := time.NewTicker(keyProbeLook)
	defer tick.Stop()
	for {
		if _, err := os.Lstat(probe); errors.Is(err, fs.ErrNotExist) {
			return true
		}
		select {
		case <-ctx.Done():
			return false
		case <-tick.C:
		}
	}
}

// answerProbes is for the writer.
func (c Config) answerProbes() {
	for _, file := range []string{c.Home.AccessKeyFile(c.Name), c.TokenFile()} {
		if probe, isLink := probeBeside(file); isLink {
			_ = linkguard.Remove(probe) // most often there is none
		}
	}
}
