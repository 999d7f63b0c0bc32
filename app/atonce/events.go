package atonce

import (
	"time"

	"holdfast/internal/remedy"
)

// Event is one of the types below.
type Event interface{ event() }

// Notice is a fact or a next step.
type Notice struct{ Text remedy.Remedy }

// Warning is what a person should know before he agrees.
type Warning struct{ Text remedy.Remedy }

// Unknown says that something could not be found out. The work goes on.
type Unknown struct {
	What string // such as "whether more space can be freed"
	Err  error
}

// SkipsRetention says that the store can become a network only when the skipped retention would have ended.
type SkipsRetention struct{ Until time.Time }

// Erasing says that data is about to go, which off-site copies may keep for longer.
type Erasing struct{}

// Freed says that the space is back. Its sizes are bytes on all disks together.
type Freed struct {
	Deleted int
	Noun    string // what one of the deleted is called
	Bytes   int64
	Gained  int64 // Bytes, less the replacements that the command has stored
	Used    int64 // by the vault now
}

func (Notice) event()         {}
func (Warning) event()        {}
func (Unknown) event()        {}
func (SkipsRetention) event() {}
func (Erasing) event()        {}
func (Freed) event()          {}

func (r Request) say(format string, args ...any) { r.Events(Notice{remedy.Stepf(format, args...)}) }

func (r Request) warn(format string, args ...any) { r.Events(Warning{remedy.Stepf(format, args...)}) }
