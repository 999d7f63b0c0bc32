//go:build slow

package setupcmd_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/clitest"
	"holdfast/cmd/holdfast/root"
	"holdfast/internal/dev/effort"
	"holdfast/offsite/remote"
	"holdfast/offsite/remote/remotetest"
	"holdfast/testnet"
	"holdfast/testnet/stories/shoptest"
	"holdfast/vault/local"
)

// alone is a machine without a network. Its folder has a name as short as a home folder's, since lines are counted.
func alone(t *testing.T) *street {
	effort.Slow(t)
	dir, err := os.MkdirTemp("/tmp", "")
	if err != nil {
		t.Fatal(err)
	}
	s := &street{Shop: &shoptest.Shop{TB: t, Dir: dir}}
	t.Cleanup(func() { s.Must(os.RemoveAll(dir)) })
	s.furnish(t)
	s.home = s.Path("home")
	t.Setenv(cli.EnvHome, s.home)
	t.Setenv("HOLDFAST_CACHE", s.Path("cache"))
	t.Setenv(remote.EnvAccessKey, "")
	return s
}

// reply is what a person types once a question is shown.
type reply struct{ question, answer string }

// converse runs a command at a terminal of 80 columns, and returns what stays on it, without warnings.
// The command must put the questions in their order, and no other.
func (s *street) converse(t *testing.T, replies []reply, args ...string) string {
	screen, program := clitest.NewTerminal(t)
	s.Must(unix.IoctlSetWinsize(int(program.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Row: 24, Col: 80}))
	const end = "<end>"
	shown := make(chan string)
	go func() {
		text, answered, p := "", 0, make([]byte, 4096)
		for !strings.HasSuffix(text, end) {
			n, err := screen.Read(p)
			if err != nil {
				break
			}
			text += string(p[:n])
			if len(replies) > 0 && strings.Contains(text[answered:], replies[0].question) {
				_, _ = screen.WriteString(replies[0].answer + "\n") // without it the command fails
				replies, answered = replies[1:], len(text)
			}
		}
		shown <- strings.TrimSuffix(text, end)
	}()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute) // ends a question that has no reply
	defer cancel()
	code := root.Execute(ctx, args, &cli.App{In: program, Out: program, Err: program})
	_, err := program.WriteString(end)
	s.Must(err)
	text := withoutErased(<-shown)
	t.Log("\n" + text)
	if code != 0 || len(replies) > 0 {
		t.Fatalf("exit code %d, with %d questions left", code, len(replies))
	}
	return regexp.MustCompile(`warning: .*\n(  .*\n)*`).ReplaceAllString(text, "")
}

// withoutErased applies the moves of the cursor with which progress bars erase themselves.
func withoutErased(text string) string {
	up := regexp.MustCompile(`\x1b\[(\d+)A`)
	var rows []string
	for row := range strings.Lines(strings.NewReplacer("\r", "", "\x1b[J", "").Replace(text)) {
		for _, move := range up.FindAllStringSubmatch(row, -1) {
			n, _ := strconv.Atoi(move[1])
			rows = rows[:len(rows)-n]
		}
		rows = append(rows, up.ReplaceAllString(row, ""))
	}
	return strings.Join(rows, "")
}

func TestFirstSetupFitsOneScreen(t *testing.T) {
	s := alone(t)
	t.Cleanup(func() {
		a, _, _ := clitest.New()
		root.Execute(context.Background(), []string{"store", "stop"}, a)
	})
	args := []string{"setup", s.files, "--store", s.Path("st"), "--scheduler", "cron"}
	text := s.converse(t, []reply{{"no one: ", ""}, {"[yes]: ", ""}}, args...)
	if n := strings.Count(text, "\n"); n > 23 || strings.Count(text, "shop-kit") != 1 {
		t.Errorf("%d lines; want one screen that names the kit once", n)
	}
	inOrder := []string{
		"bad sectors", "only raise", "30 days", "14 days", "7 days", "90 days", "13 months", "guardians: people you trust", "Create the vault",
		"daily 03:30", s.files + " is saved", "Setup is complete", "1. Print the kit", "--printed", "2. Fire", "3. To be told",
	}
	for _, part := range inOrder {
		var found bool
		if _, text, found = strings.Cut(text, part); !found {
			t.Fatalf("%q is missing, or comes too early", part)
		}
	}
	piped, _ := s.patiently(0, args...)
	s.Has(piped, "The store is ready.", "Do this now", "\n\nSetup is complete.", "2. Then remove these secret files")
}

func TestQuietSetupNamesTheKitBeforeTheBackup(t *testing.T) {
	s := alone(t)
	text := s.converse(t, nil, "setup", s.files, "--store", s.Path("st"), "--yes", "--no-schedule", "--quiet")
	before, _, found := strings.Cut(text, "Backing up")
	if !found || !strings.Contains(before, "shop-kit") {
		t.Error("the kit has to wait for the first backup")
	}
}

func TestWorstDayAsksForEachSecretOnce(t *testing.T) {
	s := alone(t)
	provider := remotetest.NewServer(t, remotetest.NewMemory(time.Now), httptest.NewServer)
	provider.SetFront(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if r.Method == http.MethodPut && strings.Contains(r.Header.Get("Authorization"), "=reader/") {
			remotetest.Refuse(w, http.StatusForbidden, "AccessDenied", "")
			return
		}
		next.ServeHTTP(w, r)
	})
	bucket := "s3:" + provider.HTTP().URL + "/" + remotetest.Bucket
	s.write(s.Path("key"), "AWS_ACCESS_KEY_ID=writer\nAWS_SECRET_ACCESS_KEY=secret\n")
	setup := []string{"setup", s.files, "--offsite", bucket, "--yes", "--no-schedule"}
	s.patiently(0, append(setup, "--store", s.Path("lost"), "--offsite-key-file", s.Path("key"))...)
	kit, err := os.ReadFile(s.inHome("kit", "shop-kit.txt"))
	s.Must(err)

	// A key that only reads cannot fill the new copy, so only then does setup ask for a second one.
	for _, keys := range [][]string{{"writer"}, {"reader", "writer"}} {
		t.Setenv(cli.EnvHome, s.Path(keys[0], "home"))
		t.Setenv("HOLDFAST_CACHE", s.Path(keys[0], "cache"))
		replies := []reply{{"24 words", string(kit)}}
		for _, id := range keys {
			replies = append(replies, reply{"access key ID", id}, reply{"its secret key", "secret"})
		}
		s.converse(t, replies[:3], "recover", "--offsite", bucket, "--target", s.Path(keys[0], "back"))
		text := s.converse(t, replies, append(setup, "--store", s.Path(keys[0], "store"), "--from-offsite", bucket, "--phrase-file", "-")...)
		s.Has(text, "The off-site copy follows each backup.")
	}
}

// unanswered is the exit code for nodes that have not answered.
const unanswered = 20

// agreeing runs a command for a person who agrees to everything, and returns its questions and all that it has shown.
// A run that has failed for lack of answers is repeated: on a starved machine any node may be late.
func (s *street) agreeing(t *testing.T, args ...string) (questions []string, text string) {
	t.Helper()
	for end := time.Now().Add(4 * time.Minute); ; {
		screen, program := clitest.NewTerminal(t)
		done := make(chan struct{})
		go func() {
			defer close(done)
			questions, text = agreeAt(screen)
		}()
		now := func() time.Time { return time.Now().Add(s.Ahead) }
		code := root.Execute(t.Context(), args, &cli.App{In: program, Out: program, Err: program, Now: now})
		s.Must(program.Close())
		if <-done; code == 0 {
			t.Logf("$ holdfast %s\n%s", strings.Join(args, " "), withoutErased(text))
			return questions, text
		}
		if code != unanswered || time.Now().After(end) {
			t.Fatalf("%q: exit code %d\n%s", args, code, text)
		}
	}
}

// agreeAt answers until the terminal is closed.
func agreeAt(screen *os.File) (questions []string, text string) {
	for p := make([]byte, 1<<16); ; {
		n, err := screen.Read(p)
		if err != nil {
			return questions, text
		}
		text += string(p[:n])
		question, answer := text[strings.LastIndexAny(text, "\r\n")+1:], ""
		switch {
		case !strings.HasSuffix(question, ": "):
			continue
		case strings.Contains(question, "Type match"):
			answer = "match"
		case strings.HasSuffix(question, "[no]: "), strings.HasSuffix(question, "[later]: "):
			answer = "yes"
		}
		questions = append(questions, question)
		_, _ = screen.WriteString(answer + "\n") // without it the command fails
	}
}

// One shop keeps its machine and one recovers, so they stand for the three and the two of five shops.
func TestFiveShopsAnswerFewQuestions(t *testing.T) {
	outside := newStreet(t)
	setup := []string{"setup", outside.files, "--scheduler", "cron"}
	lost := outside.at(t, "node-4")
	founding, _ := lost.agreeing(t, setup...)
	lost.Has(strings.Join(founding, "\n"), "fingerprints", "guardian", "mail address", "Create the vault")
	if n := 5 * len(founding); n > 20 {
		t.Errorf("five shops answer %d questions to found their network, and each of them %q", n, founding)
	}
	anna, ben := lost.Path("anna"), lost.Path("ben")
	lost.Run(0, "guardian", "init", "--key", anna, "--name", "Anna")
	lost.Run(0, "guardian", "init", "--key", ben, "--name", "Ben")
	var kept *street
	t.Run("kept", func(t *testing.T) {
		kept = outside.at(t, "node-2")
		kept.patiently(0, kept.args("--guardian", anna+".pub", "--guardian", ben+".pub")...)
	})
	var newcomer string
	for _, node := range []string{"node-4", "node-5"} {
		var err error
		newcomer, err = outside.Net.Add(t.Context(), "")
		outside.Must(err)
		_, err = outside.Net.Break(t.Context(), testnet.Kill, node)
		outside.Must(err)
	}

	outside.Ahead = 5 * time.Minute // a move waits for silent operators that have only just joined
	t.Setenv(cli.EnvHome, kept.home)
	ofKept, text := outside.agreeing(t, "vault", "move")
	marked := regexp.MustCompile(`(?m)^  (\S+) .* NEW\r$`).FindAllStringSubmatch(text, -1)
	isMarked := func(name string) bool {
		return slices.ContainsFunc(marked, func(row []string) bool { return row[1] == name })
	}
	if !isMarked(outside.Net.OperatorOf(newcomer)) || isMarked(outside.Net.OperatorOf("node-2")) {
		t.Errorf("marked as new: %q", marked)
	}
	outside.Has(text, "Any 2 of these 2 guardians", "Anna")
	outside.says(0, "Ben", "vault", "show")

	var ofRecovered []string
	t.Run("recovered", func(t *testing.T) {
		m, kit := outside.at(t, newcomer), lost.inHome("kit", "shop-kit.txt")
		m.Must(os.RemoveAll(m.files))
		for _, args := range [][]string{{"recover", "--phrase-file", kit, "--target", m.Path("restored")}, {"vault", "move"}, setup} {
			questions, text := m.agreeing(t, args...)
			ofRecovered = append(ofRecovered, questions...)
			left := regexp.MustCompile(`the files are in (\S+); they were not moved to \S+: it belongs to the system`).FindStringSubmatch(text)
			if left != nil { // the temporary folder is in a place such as /dev/shm
				m.Must(os.Rename(left[1], m.files))
			}
		}
	})
	t.Logf("questions of one shop: %d to found, %d to move, %d after a recovery", len(founding), len(ofKept), len(ofRecovered))
	if n := 3*len(ofKept) + 2*len(ofRecovered); n > 16 {
		t.Errorf("five shops answer %d questions to resume: %q, and after a recovery %q", n, ofKept, ofRecovered)
	}
}

func TestSummaryOffersSmallChunksForADatabase(t *testing.T) {
	s := newStreet(t).at(t, "node-2")
	s.write(s.Path("shop", "till"), fmt.Sprintf("%-4096s", "SQLite format 3\x00\x10\x00"))
	s.converse(t, []reply{
		{"Type match", "match"}, {"mail address", ""},
		{"5. Small chunks are off", "5"}, {"Use small chunks?", ""}, {"5. Small chunks are on", ""},
	}, "setup", s.files, "--scheduler", "cron", "--no-guardians")
	written, err := os.ReadFile(s.inHome("holdfast.toml"))
	s.Must(err)
	s.Has(string(written), "small-chunks = true")
}

// oldScripts has the answers of scripts for 1.4.0, which asked about each of five operators, and then about the
// guardians, the kit, the schedule, the alarms and the times.
var oldScripts = []string{
	"\n\n\n\n\n" + "\n\n\n\n\n",
	"yes\nyes\nno\nyes\nyes\n" + "\n\n\n\nyes\n",
	"y\n\nn\n\ny\n" + "\nkit.txt\ndaily 22:00\nanna@example.org\n\n\n",
}

// answersOfOldScripts holds that such answers keep their meaning, or else make nothing.
func answersOfOldScripts(t *testing.T, outside *street) {
	s := outside.at(t, "node-3")
	refused := func(vault string, args ...string) {
		t.Helper()
		for _, answers := range oldScripts {
			code, text := s.typed(t, answers, args...)
			wentOn := strings.Contains(text, "guardian") || s.has(vault)
			if code == 0 || wentOn {
				t.Errorf("%q with %q at a terminal: exit code %d\n%s", args, answers, code, text)
			}
			if code, unread := s.piped(t, answers, args...); code == 0 || unread != answers || s.has(vault) {
				t.Errorf("%q with %q in a pipe: exit code %d, and %q is left", args, answers, code, unread)
			}
		}
	}
	refused("shop", "setup", s.files, "--scheduler", "cron")

	var named []string
	for _, node := range []string{"node-1", "node-2", "node-3", "node-4"} {
		named = append(named, "--operator", s.Net.OperatorOf(node))
	}
	s.Must(os.RemoveAll(s.home))
	s, text := outside.typedAt(t, "node-3", "\n"+s.Path("old-kit.txt")+"\ndaily 22:00\n\nn\n45d\n\n\n\n\n", named...)
	s.Has(text, "old-kit.html", "Backups run daily 22:00.")
	s.says(0, "retention 45d", "vault", "show")

	refused("shop-new", "vault", "move")
	const noes = "no\nno\nno\nno\nno\nno\n"
	code, unread := s.piped(t, noes, "vault", "move", "--yes", "--no-switch")
	if !slices.Contains([]int{0, unanswered}, code) || unread != noes {
		t.Errorf("--yes: exit code %d, and %q is left in the pipe", code, unread)
	}
}

func (s *street) has(vault string) bool { return local.Home{Dir: s.home}.Taken(vault) }

// piped runs a command whose standard input is a pipe, and returns what it has not read.
func (s *street) piped(t *testing.T, answers string, args ...string) (code int, unread string) {
	in, out, err := os.Pipe()
	s.Must(err)
	defer in.Close()
	_, err = out.WriteString(answers)
	s.Must(errors.Join(err, out.Close()))
	a, _, _ := clitest.New()
	a.In = in
	code = root.Execute(t.Context(), args, a)
	rest, err := io.ReadAll(in)
	s.Must(err)
	return code, string(rest)
}
