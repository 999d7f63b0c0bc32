package unattended

import (
	"os"
	"os/exec"
	"strings"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/system/timer"
	"holdfast/internal/unitkind"
	"holdfast/vault/local"
)

// Named returns a timer without its times and its command, which is enough to find or remove it.
func Named(name string, user bool) (timer.Timer, error) {
	h, err := cli.Home()
	facts := unitkind.Of(name).Facts()
	return timer.Timer{Name: name, User: user, What: facts.What, When: facts.When, Dir: cli.Absolute(h.Dir)}, err
}

// AddedByHand returns a test for the lines of a crontab that a person has added where there was no systemd.
// IsOwn gets the words that follow the verb.
func AddedByHand(home, verb string, isOwn func(args []string) bool) func(line string) bool {
	return func(line string) bool {
		_, command, inHome := strings.Cut(line, " env "+timer.CronCommand(cli.EnvHome+"="+home)+" ")
		_, args, hasVerb := strings.Cut(command, " "+verb+" ")
		return inHome && hasVerb && isOwn(strings.Fields(args))
	}
}

// resolved adds this program and its folders.
func resolved(t timer.Timer) (timer.Timer, error) {
	program, err := Program()
	if err != nil {
		return t, err
	}
	if t.Cleanup != nil {
		t.Cleanup = append([]string{program}, t.Cleanup...)
	}
	h, err := cli.Home()
	t.Args, t.Env = append([]string{program}, t.Args...), append(HomeEnv(h), t.Env...)
	t.Dir, t.Now = cli.Absolute(h.Dir), time.Now()
	return t, err
}

// Program returns the path by which a scheduler is to start this program.
func Program() (string, error) {
	program, err := os.Executable()
	return lastingPath(program, os.Args[0]), err
}

// lastingPath prefers the link by which the program was started. An upgrade may remove the folder behind
// it, which would stop both a timer and the check that reports missed runs.
func lastingPath(program, started string) string {
	link, err := exec.LookPath(started)
	if err != nil {
		return program
	}
	own, noProgram := os.Stat(program)
	if found, err := os.Stat(link); err != nil || noProgram != nil || !os.SameFile(own, found) {
		return program
	}
	return cli.Absolute(link)
}

// HomeEnv names this machine's home and cache for a command that runs in another directory.
func HomeEnv(h local.Home) []string {
	return []string{cli.EnvHome + "=" + cli.Absolute(h.Dir), cli.EnvCache + "=" + cli.Absolute(h.Cache)}
}
