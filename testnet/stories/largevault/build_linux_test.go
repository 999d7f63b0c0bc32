//go:build slow

package largevault

import (
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/clitest"
	"holdfast/cmd/holdfast/root"
	"holdfast/internal/bg"
	"holdfast/node/ownstore"
	"holdfast/offsite"
	"holdfast/offsite/destination"
	"holdfast/offsite/remote"
	"holdfast/vault"
	"holdfast/vault/local"
	"holdfast/vault/segments"
)

const (
	day             = 24 * time.Hour
	checkpointEvery = 5 * time.Minute
	year            = 365 // days
	// copiedBefore is how many days ago the copy was made. All locks of that day are due for renewal by now.
	copiedBefore = 40
	// forgetEvery is the number of days between two runs of forget. A job would run it every night.
	forgetEvery = 73
)

// builder lives through a site's past. The nodes and the commands run in this process, under its clock.
type builder struct {
	site
	t        testing.TB
	ahead    atomic.Int64 // of the system's clock
	rounds   *bg.Rounds
	stop     func() // the store
	provider *provider
	logged   time.Time
}

// build makes the site's vault and its copy, unless an earlier run has.
func (s site) build(t testing.TB) {
	if s.has("vault") {
		return
	}
	for name, value := range s.environment(owner) {
		t.Setenv(name, value)
	}
	t.Setenv("GOGC", "200") // otherwise the first command would choose for all
	t.Setenv("GOMEMLIMIT", "off")
	defer debug.FreeOSMemory()
	defer debug.SetGCPercent(debug.SetGCPercent(200))
	check(os.RemoveAll(s.path(owner)), os.RemoveAll(s.path("store")), os.RemoveAll(s.path("provider")), os.RemoveAll(s.path("aged")))
	check(os.RemoveAll(s.path("kit")), os.RemoveAll(s.path("kit.html")))
	b := &builder{site: s, t: t, rounds: new(bg.Rounds), stop: func() {}, logged: time.Now()}
	defer func() { b.stop() }()
	b.ahead.Store(-int64((year+1)*day + time.Duration(s.entries())*checkpointEvery))
	b.provider = openProvider(s.path("provider"), b.now)
	defer b.provider.stop()

	s.changeSmallSource()
	b.command("setup", s.path("small"), "--store", s.path("store"), "--name", vaultName, "--kit", s.path("kit"),
		"--yes", "--no-schedule", "--no-notify", "--no-guardians")
	b.startStore()
	source := b.firstBackup()
	b.liveAYear(source)
	b.updateCopy()
	b.provider.save()
	write(s.path("newest"), []byte(source.newest.Hex()))
	s.finish("vault")
}

func (b *builder) now() time.Time { return time.Now().Add(time.Duration(b.ahead.Load())) }

func (b *builder) log(step string) {
	b.t.Logf("%g TB: %s took %v", b.terabytes, step, time.Since(b.logged).Round(time.Second))
	b.logged = time.Now()
}

// changeSmallSource replaces one file of the source that is backed up by the command.
func (s site) changeSmallSource() {
	content := make([]byte, 100_000)
	rand.Read(content)
	write(s.path("small", "changed"), content)
}

func (b *builder) command(args ...string) {
	var said bytes.Buffer
	out := clitest.Locked(&said)
	if code := root.Execute(b.t.Context(), args, &cli.App{In: strings.NewReader(""), Out: out, Err: out, Now: b.now, Wait: cli.Span(time.Minute)}); code != 0 {
		panic(fmt.Errorf("holdfast %s: exit code %d: %s", strings.Join(args, " "), code, tail(said.String())))
	}
}

func (b *builder) startStore() {
	store := ownstore.Store{Home: b.home(owner).Dir, Now: b.now}
	ctx, cancel := context.WithCancel(bg.WithRounds(context.Background(), b.rounds))
	var running sync.WaitGroup
	running.Go(func() { check(store.Serve(ctx)) })
	b.stop = func() { cancel(); running.Wait() }
	await(b.t.Context(), store.Runs)
	check((&ownstore.Demand{Store: store}).Await(ctx))
	b.round("reconcile shard records with the disk")
}

// round has each node run one round of a loop.
func (b *builder) round(name string) {
	if must(b.rounds.Call(b.t.Context(), name)) == 0 {
		panic("no loop has the name " + name)
	}
}

func (b *builder) options() local.Options {
	return local.Options{Now: b.now, Warn: func(text string) { b.t.Logf("warning: %.300s", text) }}
}

// writing calls f with a session that may add.
func (b *builder) writing(f func(*vault.Session)) {
	o := b.options()
	o.Adds = true
	s := must(vault.Open(b.t.Context(), b.home(owner), vaultName, o))
	defer func() { check(s.Close()) }()
	must(s.Begin(b.t.Context()))
	must(segments.Needed(b.t.Context(), s.Replica, s.Replica.Device(), s.Replica.History.Height(s.Replica.Device()))) // for numbered
	f(s)
}

// firstBackup stores the large source. Its shards are written as files, since a put would cost ten times as much.
func (b *builder) firstBackup() *source {
	var src *source
	direct := new(directShelf)
	b.writing(func(s *vault.Session) {
		src = newSource(b.site, s)
		for i := range b.entries() {
			b.ahead.Add(int64(checkpointEvery))
			src.addFolder(b.t.Context(), s, direct, i == b.entries()-1)
		}
	})
	b.log("the first backup")
	b.stop()
	direct.enterInBooks(b.now)
	b.startStore()
	b.log("the nodes' records")
	return src
}

// liveAYear makes the later snapshots of the large source, and ends today.
func (b *builder) liveAYear(src *source) {
	for night := 1; night <= year; {
		isCopyDay, isForgetDay := false, false
		b.writing(func(s *vault.Session) {
			for ; !isCopyDay && !isForgetDay; night++ {
				b.ahead.Store(-int64(time.Duration(year-night)*day + time.Hour))
				if (year-night)%b.every == 0 {
					src.changeWork(b.t.Context(), s)
				}
				isCopyDay, isForgetDay = night == year-copiedBefore, night%forgetEvery == 0
			}
		})
		b.changeSmallSource()
		b.command("backup", b.path("small"))
		b.round("follow releases")
		b.command(forgetArgs()...)
		b.round("follow releases")
		b.log(fmt.Sprint("the nights up to ", night-1))
		if isCopyDay {
			b.addCopy()
		}
	}
}

// addCopy makes the off-site copy, and keeps what the machine then knows of it for the row that renews the locks.
func (b *builder) addCopy() {
	write(b.path("key"), []byte("AWS_ACCESS_KEY_ID=benchmark\nAWS_SECRET_ACCESS_KEY=benchmark\n"))
	b.command("offsite", "add", b.provider.address(), "--key-file", b.path("key"), "--yes", "--no-copy")
	b.updateCopy()
	check(os.CopyFS(b.path("aged"), os.DirFS(destination.Dir(b.home(owner)))))
}

// updateCopy is a run that calls the provider without HTTP.
func (b *builder) updateCopy() {
	c := offsite.Config{Home: b.home(owner), Profile: must(b.home(owner).Load(vaultName)), Options: b.options()}
	c.Connect = func(remote.Address, remote.Credentials, remote.Options) (remote.Conn, error) { return b.provider, nil }
	r := must(offsite.Run(b.t.Context(), c, must(c.Book().List())[0].ID, offsite.RunOptions{}))
	b.log(fmt.Sprintf("an off-site run with %d uploads and %d renewals", r.Sent, r.Renewed))
}

// await returns when a condition holds.
func await(ctx context.Context, done func() bool) {
	for !done() {
		select {
		case <-ctx.Done():
			panic(ctx.Err())
		case <-time.After(10 * time.Millisecond):
		}
	}
}

// tail returns the end of a command's output.
func tail(text string) string { return text[max(0, len(text)-2000):] }
