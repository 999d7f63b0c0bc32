//go:build slow

package largevault

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"holdfast/node/ownstore"
)

// run is one visit to a site with the shipped program, at the system's time.
type run struct {
	site
	t        testing.TB
	program  string
	provider *provider
	store    atomic.Int64 // the process that runs the nodes; 0 for none
}

// visit calls f while the site's provider answers.
func (s site) visit(t testing.TB, program string, f func(*run)) {
	adoptOrphans()
	r := &run{site: s, t: t, program: program, provider: openProvider(s.path("provider"), time.Now)}
	defer func() { r.provider.stop() }()
	defer func() { r.provider.save() }()
	defer r.stopStore()
	defer r.awaitBackground()
	f(r)
}

// budget returns the memory that the manual promises to be enough.
func (s site) budget() int64 {
	if s.terabytes > 1 {
		return 512 << 20
	}
	return 256 << 20
}

func (r *run) command(machine, program string, args ...string) *exec.Cmd {
	cmd := exec.Command(program, args...)
	cmd.Env = append(os.Environ(), fmt.Sprintf("HOLDFAST_MEMORY=%dMiB", r.budget()>>20), "GOGC=", "GOMEMLIMIT=")
	for name, value := range r.environment(machine) {
		cmd.Env = append(cmd.Env, name+"="+value)
	}
	return cmd
}

// output runs a command that has to succeed. Its output goes to a file, which a process that it leaves running may keep.
func (r *run) output(cmd *exec.Cmd) string {
	file := must(os.Create(r.path("output")))
	defer file.Close()
	cmd.Stdout, cmd.Stderr = file, file
	err := cmd.Run()
	said := string(must(os.ReadFile(file.Name())))
	if err != nil {
		panic(fmt.Errorf("%s: %w: %s", strings.Join(cmd.Args, " "), err, tail(said)))
	}
	return said
}

func (r *run) holdfast(machine string, args ...string) string {
	return r.output(r.command(machine, r.program, args...))
}

func (r *run) storeProcess() int { return int(r.store.Load()) }

func (r *run) measure(f func()) cost { return measure(r.storeProcess, f) }

// cost measures one command of the owner.
func (r *run) cost(args ...string) cost { return r.measure(func() { r.holdfast(owner, args...) }) }

// startStore runs the nodes as their service does, and returns when they have no more work.
func (r *run) startStore() {
	if r.storeProcess() != 0 {
		return
	}
	log := must(os.Create(r.path("store.log")))
	defer log.Close()
	cmd := r.command(owner, r.program, "store", "run")
	cmd.Stderr = log
	check(cmd.Start())
	r.store.Store(int64(cmd.Process.Pid))
	store := ownstore.Store{Home: r.home(owner).Dir}
	await(r.t.Context(), store.Runs)
	check((&ownstore.Demand{Store: store}).Await(r.t.Context()))
	r.awaitIdleStore()
}

// idleSpan is for how long the store must use hardly any CPU time to count as idle.
const idleSpan = time.Second

func (r *run) awaitIdleStore() {
	used, since := cpuOf(r.storeProcess()), time.Now()
	await(r.t.Context(), func() bool {
		if now := cpuOf(r.storeProcess()); now-used > idleSpan/25 {
			used, since = now, time.Now()
		}
		return time.Since(since) >= idleSpan
	})
}

func (r *run) stopStore() {
	if pid := int(r.store.Swap(0)); pid != 0 {
		check(syscall.Kill(pid, syscall.SIGINT))
		reap(pid)
	}
}

// awaitBackground waits for what commands have left running, such as an off-site run.
func (r *run) awaitBackground() {
	for _, pid := range children() {
		if pid != r.storeProcess() {
			reap(pid)
		}
	}
}

func reap(pid int) { must(must(os.FindProcess(pid)).Wait()) }
