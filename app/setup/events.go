package setup

import (
	"holdfast/app/backup/servers"
	"holdfast/internal/notify"
	"holdfast/ledger"
	"holdfast/vault/jobs"
)

// Event is what a Run has done or found. The command words it.
type Event interface{ event() }

// KitSetAside says that an earlier run's kit opens no vault, and has a new name.
type KitSetAside struct{ File string }

// LostUnknown says that the vault has not told what the lost machines did.
type LostUnknown struct{ Err error }

// LostNotNoted says that the record of the lost machines cannot be written.
type LostNotNoted struct{ Err error }

// RoutesInJobs says that each job names its own routes.
type RoutesInJobs struct{}

// RoutesMissing says that no one will be told of a failure.
type RoutesMissing struct{}

// RoutesPresent says that the file has routes, which need no new test.
type RoutesPresent struct{ Routes []notify.Route }

// RoutesTested says that the routes have taken a test message, and are in the file.
type RoutesTested struct{ Routes []notify.Route }

// RoutesFailed says that the test message has failed.
type RoutesFailed struct {
	Config notify.Config
	IsNew  bool // they were not saved
	Err    error
}

// JobKept says that a job does already what the request asks for.
type JobKept struct{ Job string }

// JobChanged says that a job now does what the request asks for.
type JobChanged struct {
	Job         string
	Change      Change
	Rescheduled bool
}

// JobNotChanged says that the change of a job has failed.
type JobNotChanged struct {
	Job string
	Err error
}

// JobAdded says that a job for some paths is in the file.
type JobAdded struct{ Job Heir }

// DumpPresent says that a job stores a server's dump already.
type DumpPresent struct {
	Job    string
	Server servers.Server
}

// DumpAdded says that a job for a server's dump is in the file.
type DumpAdded struct {
	Job    jobs.NewJob
	Server servers.Server
}

// DumpFailed says that a server has no job, because its dump has failed.
type DumpFailed struct {
	Server servers.Server
	Err    error
}

// ServerPrepared says that a server keeps its log as its Facts have planned.
type ServerPrepared struct{ Log *Log }

// GatewayInstalled says that this machine now runs the vault's gateway.
type GatewayInstalled struct {
	Address  string
	TookOver bool // from a lost machine
}

// SmallChunksUnused says that some jobs have a database, and could use small chunks.
type SmallChunksUnused struct{ Jobs []string }

// RightsSet says that this machine is enrolled again, with the rights that it keeps.
type RightsSet struct {
	Rights ledger.Rights
	Quota  int64 // on all operators together; 0 for no limit
}

// RightsWait says that this machine keeps full rights for now, because it lacks its first backup or the kit.
type RightsWait struct{ Rights ledger.Rights }

func (RightsSet) event()         {}
func (RightsWait) event()        {}
func (KitSetAside) event()       {}
func (LostUnknown) event()       {}
func (LostNotNoted) event()      {}
func (RoutesInJobs) event()      {}
func (RoutesMissing) event()     {}
func (RoutesPresent) event()     {}
func (RoutesTested) event()      {}
func (RoutesFailed) event()      {}
func (JobKept) event()           {}
func (JobChanged) event()        {}
func (JobNotChanged) event()     {}
func (JobAdded) event()          {}
func (DumpPresent) event()       {}
func (DumpAdded) event()         {}
func (DumpFailed) event()        {}
func (ServerPrepared) event()    {}
func (GatewayInstalled) event()  {}
func (SmallChunksUnused) event() {}
