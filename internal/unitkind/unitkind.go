package unitkind

import (
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"strings"

	"holdfast/internal/remedy"
	"holdfast/internal/system/timer"
)

// Prefix begins the name of every unit.
const Prefix = "holdfast-"

// Kind is the word that follows Prefix in the names of some units.
type Kind string

// The kinds of timers, and those of services.
const (
	Job   Kind = "job"
	Check Kind = "jobs"
	Watch Kind = "watch"
	Drill Kind = "drill"

	Store Kind = "store"
	S3    Kind = "s3"
	IPFS  Kind = "ipfs"
	Node  Kind = "node"
	Keep  Kind = "keep"
	Log   Kind = "log"
)

// Facts are what is the same for all units of a kind. A job's name follows its Label and What.
type Facts struct {
	Label      string // names a unit in a sentence
	What, When string // describe it to the scheduler; only a timer has When

	Install  remedy.Command
	HasFlags bool          // Install must be given the flags that it had
	Restart  remedy.Remedy // for a service that refuses to stop while it is needed
}

// Facts returns the zero value for a word that is no kind.
func (k Kind) Facts() Facts {
	schedule, keep := remedy.Command{"schedule", "install"}, remedy.Command{"offsite", "keep", "--start"}
	switch k {
	case Job:
		return Facts{Label: "job", What: "Run the holdfast job", When: "Schedule of the holdfast job", Install: schedule}
	case Check:
		return Facts{Label: "the hourly check", What: "Report failed and missed holdfast jobs", When: "Check holdfast's jobs every hour", Install: schedule}
	case Watch:
		return Facts{Label: "the watch", What: "Forward the news of a holdfast vault", When: "Check a holdfast vault for news regularly",
			Install: remedy.Command{"watch", "install"}, HasFlags: true}
	case Drill:
		return Facts{Label: "the drill", What: "Test that a holdfast vault can be restored", When: "Start a holdfast drill when it is due",
			Install: remedy.Command{"drill", "install"}}
	case Store:
		return Facts{Label: "the store's service", What: "holdfast store", Install: remedy.Command{"setup"}, Restart: remedy.Command{"store", "stop"}.Step()}
	case S3:
		return Facts{Label: "the S3 gateway", What: "S3 gateway of holdfast", Install: remedy.Command{"s3", "service", "install"}, HasFlags: true}
	case IPFS:
		return Facts{Label: "the IPFS gateway", What: "IPFS gateway of holdfast", Install: remedy.Command{"ipfs", "service", "install"}, HasFlags: true}
	case Node:
		return Facts{Label: "the node", What: "holdfast storage node", Install: remedy.Command{"node", "service", "install"},
			Restart: remedy.Stepf("%v, with --dir for a node that is not in its usual folder", remedy.Command{"node", "restart"})}
	case Log:
		return Facts{Label: "the service for a database's log", What: "Send the database's log of the holdfast job", Install: schedule}
	case Keep:
		return Facts{Label: "the service for kept copies", What: "holdfast: copies kept for friends", Install: keep, Restart: keep.Step()}
	}
	return Facts{}
}

// InstallAgain returns the step that installs a unit as it was.
func (f Facts) InstallAgain() remedy.Remedy {
	if f.HasFlags {
		return remedy.Stepf("%v, with the flags that it had", f.Install)
	}
	return f.Install.Step()
}

// Of returns the kind of a unit's name. It is empty for a unit that is not holdfast's.
func Of(name string) Kind {
	rest, isOwn := strings.CutPrefix(name, Prefix)
	word, _, hasSuffix := strings.Cut(rest, "-")
	if isOwn && hasSuffix && Kind(word).Facts().Label != "" {
		return Kind(word)
	}
	return ""
}

// Name returns the name of the unit with a suffix. Without one, it returns how all names of the kind begin.
func (k Kind) Name(suffix string) string { return Prefix + string(k) + "-" + suffix }

// Timer returns the name and the description of a timer.
func (k Kind) Timer(suffix string, ofUser bool) timer.Timer {
	facts := k.Facts()
	return timer.Timer{Name: k.Name(suffix), User: ofUser, What: facts.What, When: facts.When}
}

// Service returns as much of the service for a folder as finding, stopping and starting it takes. Its name depends on
// that folder alone, and its own files are below the home. Both paths are absolute.
func (k Kind) Service(home, folder string, ofUser bool) timer.Service {
	name := k.Name(fmt.Sprintf("%.4x", sha256.Sum256([]byte(folder))))
	return timer.Service{Name: name, User: ofUser, What: k.Facts().What, Data: folder, Dir: ServicesIn(home, name)}
}

// ServicesIn returns the folder of a home in which services keep their files, or something in it.
func ServicesIn(home string, below ...string) string {
	return filepath.Join(home, "services", filepath.Join(below...))
}
