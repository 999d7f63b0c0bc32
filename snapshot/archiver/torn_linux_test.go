package archiver

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"holdfast/snapshot/snapshottest"
)

func (b *busySource) tornDatabases() string {
	var all []string
	for _, db := range b.archiver.Notes().Databases {
		all = append(all, strings.TrimPrefix(db.Path, b.dir+"/"))
	}
	return strings.Join(all, " ")
}

func TestOnlyAServersDataTearsIt(t *testing.T) {
	postgres := []string{"db/PG_VERSION", "db/base/1/1", "db/global/pg_control", "db/pg_wal/1", "db/log/today", "db/logfile", "db/pg_stat_tmp/global.stat"}
	mysql := []string{"db/ibdata1", "db/mysql/user.frm", "db/mysql/slow_log.CSV", "db/shop/sale.ibd", "db/vm.err"}
	mongo := []string{"db/WiredTiger", "db/WiredTiger.turtle", "db/collection-1.wt", "db/diagnostic.data/metrics", "db/journal/WiredTigerLog.1"}
	for _, c := range []struct {
		files, written []string
		passes         int // in which they are written
		torn           string
	}{
		{postgres, []string{"db/log/today", "db/logfile", "db/pg_stat_tmp/global.stat", "db/pg_stat_tmp/new"}, maxPasses, ""},
		{postgres, []string{"db/pg_wal/1"}, maxPasses, "db"},
		{postgres, []string{"db/pg_wal/1"}, 1, ""},
		{mysql, []string{"db/vm.err", "db/mysql/slow_log.CSV"}, maxPasses, ""},
		{mysql, []string{"db/shop/sale.ibd"}, maxPasses, "db"},
		{mongo, []string{"db/diagnostic.data/metrics"}, maxPasses, ""},
		{mongo, []string{"db/journal/WiredTigerLog.1"}, maxPasses, "db"},
		{[]string{"db/master.mdf", "db/shop.ldf", "db/ERRORLOG"}, []string{"db/shop.ldf"}, maxPasses, "db"},
	} {
		b := newBusySource(t, append(c.files, "db/0")...)
		b.backUp("db/0", func(pass int) {
			for _, name := range c.written {
				if pass <= c.passes {
					b.put(name, pass)
				}
			}
		})
		if got := b.tornDatabases(); got != c.torn || len(b.archiver.Notes().Torn) > 0 {
			t.Errorf("%q are written in %d passes: %q is torn, want %q", c.written, c.passes, got, c.torn)
		}
	}
}

// Each transaction writes its number into all files of a database, when the walk comes to a random one of them.
// A database that is not called torn must have one number in all its files.
func TestADatabaseThatIsNotCalledTornHasOneState(t *testing.T) {
	server := []string{"db/base/1/1", "db/base/2/1", "db/global/pg_control", "db/pg_wal/1"}
	sqlite := []string{"db/shop.db", "db/shop.db-wal"}
	starts := map[string]string{"shop.db": "SQLite format 3\x00", "shop.db-wal": "\x37\x7f\x06\x82"}
	verdicts := map[bool]int{}
	for seed := range uint64(40) {
		random := rand.New(rand.NewPCG(seed, 1))
		b, files := newBusySource(t, "db/PG_VERSION"), server
		if seed%2 == 1 {
			files = sqlite
		}
		commit := func(number int) {
			for _, name := range files {
				snapshottest.PutFile(t, b.dir+"/"+name, fmt.Sprintf("%-40s%04d", starts[path.Base(name)], number))
			}
		}
		commit(0)
		busyPasses := random.IntN(maxPasses + 2)
		b.archiver.Options.Workers = 1
		b.backUp(files[random.IntN(len(files))], func(pass int) {
			if pass <= busyPasses {
				awaitStamp(t, 0)
				commit(pass)
			}
		})
		var states []string
		for _, name := range files {
			text := b.stored(name)
			states = append(states, text[max(0, len(text)-4):])
		}
		isTorn := b.tornDatabases() != ""
		verdicts[isTorn]++
		if !isTorn && len(slices.Compact(slices.Clone(states))) > 1 {
			t.Errorf("seed %d: the states %q are not called torn", seed, states)
		}
		if isTorn && busyPasses == 0 {
			t.Errorf("seed %d: a database at rest is called torn", seed)
		}
		must(t, os.RemoveAll(b.dir))
	}
	if len(verdicts) < 2 {
		t.Errorf("the search has reached only the verdicts %v", verdicts)
	}
}

func TestOneCheckpointTearsNoServerWithALargeJournal(t *testing.T) {
	const journal = "db/journal/WiredTigerLog.1"
	for written, torn := range map[string]string{journal: "", "db/collection-1.wt": "db"} {
		b := newBusySource(t, "db/0", "db/WiredTiger", "db/WiredTiger.turtle", "db/collection-1.wt", journal)
		b.archiver.limits = &passLimits{passes: maxPasses} // no file fits
		// The walk is inside the database at each write. Otherwise the first pass may have read it whole.
		b.backUp("db/0", func(pass int) {
			if pass <= 2 { // the first write calls for another pass, and the second outdates the first reading
				b.put(written, pass)
				awaitStamp(t, 0)
			}
		})
		if got := b.tornDatabases(); got != torn {
			t.Errorf("%s is written: %q is torn, want %q", written, got, torn)
		}
	}
}
