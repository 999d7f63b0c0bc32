package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
)

// featureRound times features beside the peers that are installed. Its rows run in the order of the calls. After the
// first failure it does nothing more, so a part reads as a list of rows.
type featureRound struct {
	*bench
	ctx    context.Context // of the part
	dir    string
	suffix string // follows the name of each row
	err    error

	machine                  loneMachine
	own, restic, kopia, kubo *tool
}

// tool is a program with a home of its own.
type tool struct {
	name    string
	program string // "" if it is not installed
	env     []string
	nodes   nodes // that work for it
	round   *featureRound
}

// job is what one program does for a row.
type job struct {
	name  string
	nodes nodes
	run   func() (cost, error) // nil if the program is not installed
}

// features makes the step of a part that has a featureRound.
func (b *bench) features(rows func(*featureRound)) func(context.Context, string) error {
	return func(ctx context.Context, dir string) error {
		f := &featureRound{bench: b, ctx: ctx, dir: dir, machine: b.loneMachine(dir)}
		f.own = f.holdfastOn(f.machine.client)
		f.restic = f.peer("restic", resticPassword, "RESTIC_FROM_PASSWORD=bench", "RESTIC_REPOSITORY="+f.path("restic"))
		f.kopia = f.peer("kopia", kopiaEnv(f.path("kopia-home"))...)
		f.kubo = f.peer("ipfs", "IPFS_TELEMETRY=off", "IPFS_PATH="+f.path("kubo"))
		rows(f)
		return f.err
	}
}

func (f *featureRound) holdfastOn(c client) *tool {
	return &tool{name: Holdfast, program: c.program, env: c.environment(), round: f}
}

func (f *featureRound) peer(name string, env ...string) *tool {
	home := []string{"HOME=" + f.path(name+"-home"), "PATH=" + os.Getenv("PATH")}
	return &tool{name: name, program: f.findPeer(name), env: slices.Concat(home, env), round: f}
}

// path returns a place in the round's folder.
func (f *featureRound) path(name string) string { return filepath.Join(f.dir, name) }

// do runs a step that is not timed.
func (f *featureRound) do(step func() error) {
	if f.err == nil {
		f.err = errors.Join(step(), f.ctx.Err())
	}
}

// prepare runs jobs without timing them.
func (f *featureRound) prepare(jobs ...job) {
	for _, j := range jobs {
		if j.run == nil {
			continue
		}
		f.do(func() error {
			_, err := j.run()
			return err
		})
	}
}

// row times one job after another. That of holdfast comes first.
func (f *featureRound) row(op string, jobs ...job) {
	for _, j := range jobs {
		if j.run == nil {
			continue
		}
		f.do(func() error { return f.untilFlushed(op+f.suffix, contender{name: j.name, nodes: j.nodes}, j.run) })
	}
}

// command prepares a run of the tool in the round's folder. Its output is thrown away.
func (t *tool) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := peerCommand(ctx, t.program, t.env, args...)
	cmd.Dir = t.round.dir
	return cmd
}

// job makes a job of any work that needs the tool.
func (t *tool) job(run func() (cost, error)) job {
	if t.program == "" {
		return job{}
	}
	return job{name: t.name, nodes: t.nodes, run: run}
}

// runs returns the job of one command.
func (t *tool) runs(args ...string) job {
	return t.job(func() (cost, error) { return commandCost(t.round.ctx, t.command(t.round.ctx, args...)) })
}

// output returns what a command prints, or nothing if the tool is missing or the round has failed.
func (t *tool) output(args ...string) (out []byte) {
	if t.program == "" {
		return nil
	}
	t.round.do(func() (err error) {
		out, err = t.command(t.round.ctx, args...).Output()
		if err != nil {
			return fmt.Errorf("run %s %s: %w", t.name, args[0], err)
		}
		return nil
	})
	return out
}

// then returns a job that does the next one too.
func (j job) then(next job) job {
	if j.run == nil {
		return j
	}
	first := j.run
	j.run = func() (cost, error) {
		a, err := first()
		if err != nil {
			return a, err
		}
		b, err := next.run()
		return cost{seconds: a.seconds + b.seconds, cpu: a.cpu + b.cpu, memory: max(a.memory, b.memory)}, err
	}
	return j
}

// once returns a job that runs for its first row, and gives the same figures to the later ones.
func (j job) once() job {
	if j.run != nil {
		j.run = sync.OnceValues(j.run)
	}
	return j
}
