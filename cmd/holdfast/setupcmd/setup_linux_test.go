//go:build slow

package setupcmd_test

import (
	"bufio"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/clitest"
	"holdfast/cmd/holdfast/root"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/network/pass"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/local"
)

func TestSetup(t *testing.T) {
	s := newStreet(t)
	t.Run("refusals", func(t *testing.T) { refusals(s.at(t, "node-2")) })
	t.Run("no network", func(t *testing.T) { s.at(t, "").says(64, "holdfast network join", s.args()...) })
	t.Run("whole", func(t *testing.T) { whole(t, s.at(t, "node-2")) })
	t.Run("failing parts", func(t *testing.T) { failingParts(s.at(t, "node-3")) })
	t.Run("terminal", func(t *testing.T) { onTerminal(t, s) })
	t.Run("old scripts", func(t *testing.T) { answersOfOldScripts(t, s) })
	t.Run("beginner", func(t *testing.T) { beginner(t, s.at(t, "node-4")) })
	t.Run("papers", func(t *testing.T) { papersComeFirst(s.at(t, "node-2")) })
	t.Run("lingering", func(t *testing.T) { withoutLingering(s.at(t, "node-3")) })
	t.Run("killed", func(t *testing.T) { killedAfterEachStep(s.at(t, "node-5")) })
	t.Run("blank kit", func(t *testing.T) { cutBeforePublishing(s.at(t, "node-1"), false) })
	t.Run("unpublished", func(t *testing.T) { cutBeforePublishing(s.at(t, "node-1"), true) })
	t.Run("half published", func(t *testing.T) { cutWhilePublishing(s.at(t, "node-1")) })
	t.Run("too few", func(t *testing.T) { tooFew(s.at(t, "node-1")) })
}

func refusals(s *street) {
	s.write(s.Path("taken.txt"), "another kit")
	s.says(64, "--operator; --guardian or --no-guardians; --kit; --schedule or --no-schedule; --mail", "setup", s.files)
	s.says(64, "no such file", s.args(s.Path("missing"))...)
	s.says(64, "backed up", s.args("--kit", filepath.Join(s.files, "kit.txt"))...)
	s.says(64, "already exists", s.args("--kit", s.Path("taken.txt"))...)
	s.says(64, "its folder does not exist", s.args("--config", s.Path("missing", "holdfast.toml"))...)
	s.says(64, "--schedule", s.args("--schedule", "")...)
	s.says(64, "no operator", s.args("--operator", "stranger")...)
	s.says(64, "--cooling-off: 61d is out of range; choose from 3 days to 60 days", s.args("--cooling-off", "61d")...)
	s.says(20, "--allow-few-operators", s.args("--operator", s.Net.OperatorOf("node-1"), "--operator", s.Net.OperatorOf("node-2"))...)
	out, _ := s.Run(0, s.args("--dry-run")...)
	s.Has(out, `"start":"new"`, `"founder":true`, `"invited_by":"`+s.Net.OperatorOf("node-1"), `"own":true`, `"flag":"retention","value":"30d"`, `"schedule":"daily 03:30"`)
	left, _ := os.ReadDir(s.home)
	left = slices.DeleteFunc(left, func(e os.DirEntry) bool { return strings.HasPrefix(e.Name(), "addresses") })
	if len(left) != 1 || s.Read(s.Path("taken.txt")) != "another kit" {
		s.Errorf("beside the pass and the address book, something was made: %v", left)
	}
}

// whole backs up a folder that holds holdfast's own, adds guardians, and goes on after a recovery.
func whole(t *testing.T, s *street) {
	const mine = "# mine\n[jobs.db] # nightly\ncommand = [\"true\"]\nstdin-name = \"db\"\n"
	s.files = filepath.Dir(s.home)
	s.write(filepath.Join(s.files, "letter"), "dear")
	s.write(s.inHome("node", "shard"), "of another shop")
	s.write(s.inHome("holdfast.toml"), mine)
	for _, secret := range []string{"operator.key", "guardian/guardian.key", "joining/secret", "invitations/secret"} {
		s.write(s.inHome(secret), "of this machine")
	}
	s.says(0, "own keys and data:\n  "+s.inHome("node"), "setup", s.files, "--dry-run", "--no-schedule")
	tell := []string{"--name", "shop", "--exec", "echo told >>" + s.Path("told")}
	id := s.does("vault kit notify job schedule backup drill", 0, tell...)
	s.does("", 0, tell...)
	s.says(64, "no second one", s.args("--name", "other")...)
	s.says(0, "job whole is valid", "config", "check")
	s.Has(s.Read(s.inHome("holdfast.toml")), mine, `keep = { within = "90d", monthly = 12, hold = true }`)
	s.Has(s.Read(s.inHome("table")), "# holdfast-job-whole", "# holdfast-jobs-", "# holdfast-drill-")
	if out, _ := s.Run(0, "ls", "latest", "--recursive"); !strings.Contains(out, "letter") || regexp.MustCompile(`-kit|/shard|/cache/|\.key|/secret|/profile|/pass`).MatchString(out) {
		t.Errorf("the snapshot has:\n%s", out)
	}

	s.Must(os.RemoveAll(s.inHome("guardian")))

	kit := s.Path("printed.txt")
	s.Must(os.Rename(s.inHome("kit", "shop-kit.txt"), kit))
	s.Must(os.Remove(s.inHome("kit", "shop-kit.html")))
	s.Run(0, "guardian", "init", "--key", s.Path("anna"), "--name", "Anna")
	s.Run(0, "guardian", "init", "--key", s.Path("ben"), "--name", "Ben")
	t.Run("recovered", func(t *testing.T) {
		r := s.at(t, "node-3")
		r.files = s.Path("shop")
		r.Run(0, "recover", "--phrase-file", kit)
		r.says(64, "--phrase-file", r.args()...)
		r.says(64, "restore your files first", "setup", r.files, t.TempDir(), "--yes", "--no-schedule", "--phrase-file", kit)
		reader := r.Read(r.inHome("vaults", "shop", "profile"))
		if got := r.does("vault job schedule backup drill", 0, "--phrase-file", kit); got != id {
			t.Errorf("the vault is %s, not %s", got, id)
		}
		r.write(r.inHome("vaults", "shop", "profile"), reader) // as if cut off between enrolling and saving
		r.setup(0, "--phrase-file", kit)
		r.says(0, "with rights full", "vault", "show")
	})
	t.Run("guarded at once", func(t *testing.T) {
		g := s.at(t, "node-4")
		g.files = s.Path("shop")
		g.says(0, "card-2-ben", "setup", g.files, "--yes", "--no-schedule", "--guardian", s.Path("anna.pub"), "--guardian", s.Path("ben.pub"))
		g.says(0, `"guarded_membership":true`, "vault", "show", "--json")
		g.says(12, "not the kit", g.args("--phrase-file", kit)...)
		if _, err := os.Stat(g.inHome("table")); err == nil {
			t.Error("--no-schedule has written a crontab")
		}
	})
	t.Run("guarded later", func(t *testing.T) {
		g := s.at(t, "node-5")
		g.files, kit = s.Path("shop"), s.Path("later.txt")
		g.Run(0, "vault", "create", "later", "--yes", "--bootstrap", s.Net.Bootstrap()[0], "--kit", kit, "--guardian", s.Path("anna.pub"), "--guardian", s.Path("ben.pub"))
		g.says(0, `"kind":"guard"`, g.args()...)
		g.does("guardians", 0, "--phrase-file", kit)
		g.says(0, `"guarded_membership":true`, "vault", "show", "--json")
	})
}

func failingParts(s *street) {
	s.write(s.inHome("no-cron"), "")
	s.does("vault kit !notify job !schedule backup", 8, "--exec", "false")
	s.Must(os.Remove(s.inHome("no-cron")))
	s.does("notify schedule drill", 0, "--exec", "true")
}

// typed runs a command on a terminal, and types all answers at its first question. They fit only if no operator is
// late; otherwise it ends the input.
func (s *street) typed(t *testing.T, answers string, args ...string) (code int, text string) {
	ends := strings.Repeat("\x04", 20) // a question that was not expected fails, and does not wait
	screen, program := clitest.NewTerminal(t)
	shown := make(chan string)
	go func() {
		r := bufio.NewReader(screen)
		var before string
		for err := error(nil); err == nil && !firstQuestion.MatchString(before); {
			var more string
			more, err = r.ReadString(':')
			before += more
		}
		if strings.Contains(before, "is left out") {
			answers = ""
		}
		_, _ = io.WriteString(screen, answers+ends) // the program may have ended
		rest, _ := io.ReadAll(r)                    // it ends with an error when the other side is closed
		shown <- before + string(rest)
	}()
	code = root.Execute(t.Context(), args, &cli.App{In: program, Out: program, Err: program})
	s.Must(program.Close())
	return code, <-shown
}

var firstQuestion = regexp.MustCompile(`(to leave out|Enter to go on):$`)

// typedAt runs setup on a new machine with a node's pass, until it succeeds: on a starved machine, an operator may be late at any step.
func (s *street) typedAt(t *testing.T, node, answers string, more ...string) (m *street, text string) {
	code := -1
	for tries := 0; code != 0 && tries < 10; tries++ {
		if m != nil {
			m.Must(os.RemoveAll(m.home))
		}
		m = s.at(t, node)
		code, text = m.typed(t, answers, append([]string{"setup", m.files, "--scheduler", "cron"}, more...)...)
	}
	if code != 0 {
		t.Fatalf("exit code %d:\n%s", code, text)
	}
	return m, text
}

// onTerminal leaves an operator out, and changes each item of the summary.
func onTerminal(t *testing.T, outside *street) {
	operators := "\nstranger\n" + outside.Net.OperatorOf("node-5") + "\nmatch\n"
	kit, schedule := "1\n"+outside.files+"/kit\n"+outside.Path("changed-kit.txt")+"\n", "2\nsoon\nmon-fri 22:00\n"
	past, times := "3\n9999\n6\n0\n", "4\n45d\n\n\n\n"
	s, text := outside.typedAt(t, "node-4", operators+"\n\n"+"5\n"+schedule+past+times+kit+"\n")
	own := regexp.MustCompile(`(?m)^(warning|holdfast): .*`).ReplaceAllString(text, "") // a backup may speak of slow nodes
	if word := regexp.MustCompile(`(?i)\b(charter|member|quorum|shard|segment|erasure|lane|device)`).FindString(own); word != "" {
		t.Fatalf("word %q:\n%s", word, text)
	}
	s.Has(text, "type the word match", "no operator", "from 1 to 4", "invited by", "with 4 operators", "never lower", "replace an operator that is absent for 30d", "must not lie", "No one will be told", "mon-fri 22:00.", "changed-kit.html")
	s.says(0, "retention 45d", "vault", "show")
	s.says(0, `"long_past":{"monthly":6,"yearly":0`, "vault", "show", "--json")
}

// killedAfterEachStep kills the program as soon as it has done a step. The kill lands anywhere in the next ones.
func killedAfterEachStep(s *street) {
	var kit string
	for killed, runs := true, 0; killed && runs < 8; runs++ {
		c := exec.Command("holdfast", s.args("--exec", "true")...)
		c.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
		out, err := c.StdoutPipe()
		s.Must(err)
		s.Must(c.Start())
		killed = false
		for lines := bufio.NewScanner(out); !killed && lines.Scan(); {
			var l line
			if killed = json.Unmarshal(lines.Bytes(), &l) == nil && l.State == "done" && l.Step != "kit"; killed {
				_ = syscall.Kill(-c.Process.Pid, syscall.SIGKILL) // it may have ended
			}
		}
		if err := c.Wait(); err != nil && !killed {
			s.Fatal(err)
		}
		if runs == 0 {
			kit = s.Read(s.inHome("kit", "shop-kit.txt"))
		}
	}
	_, id := s.setup(0, "--exec", "true")
	s.does("", 0, "--exec", "true")
	s.Has(s.Read(s.inHome("kit", "shop-kit.txt")), kit, id)
	s.Has(s.Read(s.inHome("kit", "shop-kit.html")), "</html>")
	s.says(0, "prices.csv", "ls", "latest", "--recursive")
	if config, table := s.Read(s.inHome("holdfast.toml")), s.Read(s.inHome("table")); strings.Count(config, "[jobs.") != 1 || strings.Count(table, "# holdfast-drill-") != 1 {
		s.Errorf("%s\n%s", config, table)
	}
}

// leave writes what a creation has written when it is cut off.
func (s *street) leave(id ident.CID, kit string) {
	s.write(s.inHome("kit", "last"), id.String()+"\n"+s.inHome("kit", "shop-kit.txt"))
	s.write(s.inHome("kit", "shop-kit.txt"), kit)
}

func cutBeforePublishing(s *street, written bool) {
	k, text := local.Kit{Vault: ident.Signed{}.CID(), Name: "shop", Network: s.Net.Name(), Bootstrap: s.Net.Bootstrap()}, ""
	if written {
		text = k.Text()
	}
	s.leave(k.Vault, text)
	id := s.does("vault kit job schedule backup drill", 0)
	s.Has(s.Read(s.inHome("kit", "shop-kit.txt")), id)
	if written {
		s.Has(s.Read(s.inHome("kit", "shop-kit.txt.unused-"+k.Vault.Hex()[:8])), text)
	}
}

// cutWhilePublishing leaves a vault that too few members have accepted.
func cutWhilePublishing(s *street) {
	n, err := pass.Open(s.home)
	s.Must(err)
	var kit local.Kit
	gone := []string{"node-4", "node-5"}
	_, _, err = vault.Create(s.Context(), local.Home{Dir: s.home, Cache: s.TempDir()}, vault.CreateOptions{
		Name: "shop", Bootstrap: n.Bootstrap(), Device: "till", Rights: ledger.Full,
		KeepKit: func(k local.Kit) error {
			kit = k
			s.stop(gone...)
			return nil
		},
	})
	if err == nil || !kit.Vault.Defined() {
		s.Fatalf("the creation has ended with %v", err)
	}
	for _, node := range gone {
		_, err := s.Net.Heal(s.Context(), node)
		s.Must(err)
	}
	s.Must(s.Net.AwaitReady(s.Context()))
	s.leave(kit.Vault, kit.Text())
	if id := s.does("vault kit job schedule backup drill", 0, "--kit", s.Path("other.txt")); id != kit.Vault.String() {
		s.Errorf("the vault is %s, not %s", id, kit.Vault)
	}
	s.Has(s.Read(s.inHome("kit", "shop-kit.txt")), kit.Text())
}

func (s *street) stop(nodes ...string) {
	for _, node := range nodes {
		_, err := s.Net.Break(s.Context(), testnet.Kill, node)
		s.Must(err)
	}
}

func tooFew(s *street) {
	s.stop("node-4", "node-5")
	s.Ahead = 3 * time.Minute // they are no newcomers any more
	_, errs := s.Run(20, s.args()...)
	s.Has(errs, s.Net.OperatorOf("node-4"), s.Net.OperatorOf("node-5"), "cannot be reached", "--allow-few-operators")
	s.says(0, "one dishonest operator", "setup", s.files, "--dry-run", "--allow-few-operators", "--no-schedule")
	unreachableIsNotDeclined(s)
}

func TestAlarmCommandIsTriedWithATimersVariables(t *testing.T) {
	s := newStreet(t).at(t, "node-2")
	t.Setenv("CHAT_TOKEN", "secret")
	t.Setenv("PGUSER", "anna")
	s.does("vault kit !notify job schedule backup drill", 8, "--exec", "printenv CHAT_TOKEN")
	s.does("notify", 0, "--exec", "printenv PGUSER")
	if os.Getenv("CHAT_TOKEN") != "secret" {
		t.Error("the shell's variables have not come back")
	}
}
