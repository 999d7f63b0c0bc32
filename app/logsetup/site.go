package logsetup

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"holdfast/erasure"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/system/mounts"
)

// Site is the vault in which a log would be kept.
type Site struct {
	History time.Duration // until automatic expiry; 0 if the vault has none
	States  int           // monthly and yearly ones that it holds
	Churns  bool
	Code    erasure.Code

	Room    int64 // with redundancy
	HasRoom bool  // Room is known

	Store       []string // the folders of this machine's own store; none in a network
	UnmountedBy string   // a job that unmounts one of them between its runs

	// NoGateway says why this machine cannot make the bucket; nil if it can.
	NoGateway *Refusal
}

// WithRedundancy returns what some bytes take at the site's nodes.
func (s Site) WithRedundancy(bytes int64) int64 {
	if s.Code.K == 0 {
		return 2 * bytes // as with the smallest code
	}
	return bytes / int64(s.Code.K) * int64(s.Code.N)
}

// Need is what one server asks of a site.
type Need struct {
	Folders []string // of its data and its log
	Space   int64
	HasKey  bool // to a bucket that exists
}

// Check returns a *Refusal unless the site can keep a server's log.
func (s Site) Check(n Need) error {
	sharesDisk := func(store string) bool {
		return slices.ContainsFunc(n.Folders, func(folder string) bool { return mounts.Shared(NearestExisting(store), folder) })
	}
	shared := slices.IndexFunc(s.Store, sharesDisk)
	switch {
	case s.Churns:
		return refuse("the vault was made with --churn, and keeps no past", "A database needs a vault of its own.")
	case s.History == 0:
		return refuse("the vault has no automatic expiry, so the log would grow without end",
			"A new vault gets it with --expiry-after. For one that exists:",
			remedy.Command{"vault", "change", "--expiry-after", "90d", "--phrase-file", "KIT"}.String())
	case s.UnmountedBy != "":
		return refuse("job "+s.UnmountedBy+" unmounts the store between its runs, and the log is written all day", "Keep the store's disks mounted.")
	case shared >= 0:
		return refuse("the store in "+s.Store[shared]+" shares the database's disk, so a full store would stop the database, and one failure would take both",
			"Keep the store on another disk.")
	case s.HasRoom && n.Space > s.Room:
		return refuse(fmt.Sprintf("its log and bases need about %s, and the vault has room for %s", prose.FormatSize(n.Space), prose.FormatSize(s.Room)),
			"Add space to the vault, and run setup again.")
	case s.NoGateway != nil && !n.HasKey:
		return s.NoGateway
	}
	return nil
}

// NearestExisting returns a folder, or the one above it in which it will be made.
func NearestExisting(path string) string {
	for {
		if _, err := os.Stat(path); err == nil || path == filepath.Dir(path) {
			return path
		}
		path = filepath.Dir(path)
	}
}
