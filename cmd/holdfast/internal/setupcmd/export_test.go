//go:build slow && linux

package setupcmd

import (
	"holdfast/cmd/holdfast/internal/app/setup"
	"holdfast/vault/jobs"
)

// IgnoreOtherServers hides the database servers that other tests, or the developer, run on this machine.
func IgnoreOtherServers() {
	serversWithoutJob = func([]jobs.Job, []setup.Server) []setup.Server { return nil }
}
