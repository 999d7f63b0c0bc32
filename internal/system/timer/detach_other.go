//go:build !unix

package timer

import "os/exec"

// detach has nothing to do: there is no cron here.
func detach(*exec.Cmd) {}
