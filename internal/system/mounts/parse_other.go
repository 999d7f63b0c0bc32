//go:build !linux

package mounts

import "github.com/moby/sys/mountinfo"

// Parse finds no mounts, since only Linux has a file mountinfo.
func Parse(string) []*mountinfo.Info { return nil }
