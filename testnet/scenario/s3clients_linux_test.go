//go:build slow

package scenario

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/testnet"
)

const clientsPage = "../../docs/guides/s3-clients.md"

// recipe is a section of that page. Its commands are typed by bash, which stops at the first failure.
type recipe struct {
	heading       string
	installed     string // a command that succeeds if the client is installed
	tls           bool   // the section TLS comes first
	follows       string // the heading of a recipe that is typed before it
	user          string // who types, if the test runs as root
	before, after string // what the page takes for granted, and the check of the result
	rewound       string // the check after its rewind
}

const samePhotos = "diff -r photos restored"

// hasCurrentBoto3 fails for a version that ignores the endpoint's variable, and so would look for AWS.
const hasCurrentBoto3 = "python3 -c 'import boto3; from botocore.configprovider import ConfiguredEndpointProvider'"

func recipes() []recipe {
	return []recipe{
		{heading: "aws-cli", installed: "command -v aws", after: samePhotos},
		{heading: "rclone", installed: "command -v rclone", before: "export RCLONE_S3_UPLOAD_CUTOFF=8M", after: samePhotos},
		{heading: "restic", installed: "command -v restic", after: "diff -r photos restored/photos\n" + pruneTheFilm},
		{heading: "curl", installed: "command -v curl", after: "cmp 1.txt restored.txt"},
		{heading: "Terraform", installed: "test -d " + providers + "/hashicorp/aws", before: localProvider, after: planChangeAndDestroy},
		{heading: "s3cmd", installed: "command -v s3cmd", after: samePhotos},
		{heading: "Litestream", installed: "command -v litestream",
			before: `sqlite3 shop.db "pragma journal_mode = wal; create table orders (item); insert into orders values (randomblob(12000000))"`,
			after:  `test "$(sqlite3 restored.db 'select sum(length(item)) from orders')" = 12000003`},
		{heading: "pgBackRest", installed: "command -v pgbackrest",
			tls: true, user: "postgres", before: ownCluster, after: `test "$(psql -Atc 'select item from orders')" = tea`},
		{heading: "PostgreSQL and its files", installed: "command -v pgbackrest", follows: "pgBackRest",
			tls: true, user: "postgres", before: ownCluster, after: `test "$(psql -Atc 'select file from invoices')" = 1.txt`, rewound: onlyTheInvoice},
		{heading: "Python", installed: hasCurrentBoto3, after: `test "$(python3 program)" = paid`},
		{heading: "JavaScript", installed: `test -d "$HOLDFAST_NODE_MODULES"`,
			after: `mv program main.mjs; ln -s "$HOLDFAST_NODE_MODULES" node_modules; test "$(node main.mjs)" = paid`},
		{heading: "Go", installed: "command -v go", after: `mv program main.go; test "$(go -C "$MODULE" run "$PWD/main.go")" = paid`},
	}
}

// providers is where conda-forge installs Terraform's providers.
const providers = `"$(dirname "$(realpath "$(command -v tofu)")")/../plugins/registry.terraform.io"`

// localProvider makes OpenTofu ask no registry, and adds a bucket with every setting to the recipe.
const localProvider = `export CHECKPOINT_DISABLE=1 TF_CLI_ARGS=-no-color
mkdir mirror
cp -rs ` + providers + ` mirror/registry.opentofu.org
printf 'provider_installation {\n filesystem_mirror { path = "%s" }\n}\n' "$PWD/mirror" > .tofurc
cp "$MODULE/testnet/scenario/testdata/settings.tf" .`

const planChangeAndDestroy = `tofu plan -detailed-exitcode
sed -i 's/team = "web"/unit = "sales"/' main.tf settings.tf
tofu apply -auto-approve
tofu plan -detailed-exitcode
test "$(aws s3api get-bucket-tagging --bucket shop --output text | xargs)" = 'TAGSET unit sales'
tofu destroy -auto-approve
test "$(aws s3api list-buckets --query 'length(Buckets)')" = 0`

const onlyTheInvoice = `aws --endpoint-url https://localhost:9000 --ca-bundle s3.pem s3 sync s3://files files
test "$(grep -r . files)" = files/1.txt:paid`

// pruneTheFilm makes restic repack and delete, for which one snapshot gives no reason.
const pruneTheFilm = `rm photos/film.mov
restic backup photos
restic forget --keep-last 1 --prune
restic check --read-data`

// ownCluster starts PostgreSQL, and keeps it and pgBackRest out of the system's folders.
const ownCluster = `bin=$(ls -d /usr/lib/postgresql/*/bin | tail -n 1)
export PATH=$bin:$PATH PGDATA=$HOME/data PGHOST=$HOME PGDATABASE=postgres PGBACKREST_PG1_SOCKET_PATH=$HOME
export PGBACKREST_LOCK_PATH=$HOME/lock PGBACKREST_LOG_PATH=$HOME PGBACKREST_SPOOL_PATH=$HOME/spool
trap 'pg_ctl stop -m immediate' EXIT
initdb -A trust --no-sync
printf "unix_socket_directories = '$HOME'\nlisten_addresses = ''\nfsync = off\n" >> data/postgresql.conf
pg_ctl start -l postgresql.log
psql -c 'create table large as select gen_random_uuid() from generate_series(1, 500000)'`

// section is what stands below a heading.
type section struct {
	commands string   // the indented lines, except the one that starts the gateway
	serve    []string // the arguments of that one
	rewind   string   // the line that the gateway's user types last
	program  string   // the fenced lines
}

// readSections returns the sections of one chapter of the page. The text before its first subheading has the chapter's title.
func readSections(t *testing.T, chapter string) map[string]section {
	t.Helper()
	page, err := os.ReadFile(clientsPage)
	must(t, err)
	_, text, found := strings.Cut(string(page), "\n## "+chapter+"\n")
	if !found {
		t.Fatalf("the page has no chapter %q", chapter)
	}
	text, _, _ = strings.Cut(text, "\n## ")
	sections, heading, fenced := map[string]section{}, chapter, false
	for line := range strings.Lines(text) {
		s := sections[heading]
		switch {
		case strings.HasPrefix(line, "```"):
			fenced = !fenced
			continue
		case fenced:
			s.program += line
		case strings.HasPrefix(line, "    holdfast serve "):
			s.serve = strings.Fields(line)[1:]
		case strings.HasPrefix(line, "    holdfast bucket rewind "):
			s.rewind = line
		case strings.HasPrefix(line, "    "):
			s.commands += line[4:]
		default:
			if h, ok := strings.CutPrefix(line, "### "); ok {
				heading = strings.TrimSpace(h)
			}
			continue
		}
		sections[heading] = s
	}
	return sections
}

// The recipes for S3 clients work as typed.
func TestS3ClientRecipes(t *testing.T) {
	t.Parallel()
	page := readSections(t, "Before you begin")
	maps.Copy(page, readSections(t, "Connect a program"))
	if len(page) != len(recipes())+2 || page["Before you begin"].serve == nil || page["TLS"].serve == nil {
		t.Fatalf("the page has other sections than this test types: %v", page)
	}
	for _, r := range recipes() {
		if s := page[r.heading]; s.commands+s.program == "" {
			t.Fatalf("the page has no recipe for %s", r.heading)
		}
		t.Run(r.heading, func(t *testing.T) {
			effort.Slow(t)
			r.skipUnlessInstalled(t)
			t.Parallel()
			for p := newPatience(); ; {
				refused, err := r.try(t, page)
				if err == nil {
					return
				} else if !refused || !p.lasts() {
					t.Fatal(err)
				}
				t.Logf("once more, since the machine was so busy that the gateway answered 503: %v", err)
			}
		})
	}
}

func (r recipe) skipUnlessInstalled(t *testing.T) {
	if err := exec.CommandContext(t.Context(), "sh", "-c", r.installed).Run(); err != nil {
		t.Skipf("the client is not installed: %s: %v", r.installed, err)
	}
}

// try types the recipe on a new network. The gateway and the client have a network namespace of their
// own, in which port 9000 is free and only the nodes can be reached.
func (r recipe) try(t *testing.T, page map[string]section) (refused bool, err error) {
	w := newWorld(t, Config{Network: testnet.Config{Nodes: 4}, Code: "2/4"})
	outside, err := w.Net.Outside()
	apart(t, err)
	must(t, err)
	w.Machine.Place = outside.Start
	term := newTerminal(t, w.Machine)
	start := page["Before you begin"]
	if r.tls {
		must(t, term.run("", page["TLS"].commands))
		start.serve = page["TLS"].serve
	}
	log := filepath.Join(t.TempDir(), "access.log")
	g := startGateway(t, w.Machine, term.home, slices.Concat(start.serve, []string{"--access-log", log})...)
	defer g.kill()
	g.await(t, "the gateway is ready", g.ready.Load)
	must(t, term.run("", start.commands))
	s := page[r.heading]
	must(t, os.WriteFile(filepath.Join(term.home, "program"), []byte(s.program), 0o644))
	err = term.run(r.user, strings.Join([]string{". ./s3.env", r.before, page[r.follows].commands, s.commands, r.after}, "\n"))
	if err == nil && r.rewound != "" {
		err = term.run("", ". ./s3.env\n"+s.rewind+r.rewound)
	}
	requests, _ := os.ReadFile(log) // it only explains a failure
	if failed := regexp.MustCompile(`(?m)^.*\b(NotImplemented|InternalError)\b.*$`).FindAll(requests, 5); failed != nil {
		t.Errorf("the gateway could not serve:\n%s", bytes.Join(failed, []byte("\n")))
	}
	return bytes.Contains(requests, []byte("ServiceUnavailable")), err
}

// terminal is a shell with a home of its own, which has a folder of photos.
type terminal struct {
	machine Machine
	home    string
	env     []string
}

func newTerminal(t *testing.T, m Machine) terminal {
	home, err := os.MkdirTemp("", "s3-client-") // short enough for sockets, and within another user's reach
	must(t, err)
	t.Cleanup(func() { must(t, os.RemoveAll(home)) })
	random := rand.NewChaCha8([32]byte{})
	for name, size := range map[string]int{"film.mov": 17 << 20, "empty": 0, "2026/a b+c%20&d=e.jpg": 10_000, "2026/märz/写真.jpg": 300_000} {
		path, data := filepath.Join(home, "photos", name), make([]byte, size)
		_, _ = random.Read(data) // it never fails
		must(t, os.MkdirAll(filepath.Dir(path), 0o755))
		must(t, os.WriteFile(path, data, 0o644))
	}
	goEnv, err := exec.Command("go", "env", "GOCACHE", "GOMODCACHE", "GOFLAGS", "GOMOD", "GOTOOLCHAIN").Output()
	must(t, err)
	of := strings.Split(string(goEnv), "\n")
	return terminal{m, home, []string{
		"HOME=" + home, "PATH=" + filepath.Dir(m.Program) + ":" + os.Getenv("PATH"), "LANG=C.UTF-8", "AWS_EC2_METADATA_DISABLED=true",
		"HOLDFAST_HOME=" + m.Home(), "HOLDFAST_CACHE=" + m.Cache(), "HOLDFAST_NODE_MODULES=" + os.Getenv("HOLDFAST_NODE_MODULES"),
		"GOCACHE=" + of[0], "GOMODCACHE=" + of[1], "GOFLAGS=" + of[2], "MODULE=" + filepath.Dir(of[3]), "GOTOOLCHAIN=" + of[4],
	}}
}

// run types commands, and ends what they leave running. Root hands the home to the user, if one is named.
func (term terminal) run(user, commands string) error {
	ctx, cancel := context.WithTimeout(context.Background(), longest)
	defer cancel()
	args := []string{"bash", "-exc", commands}
	if user != "" && os.Getuid() == 0 {
		args = append([]string{"sh", "-c", `chown -R "$0" . && exec setpriv --reuid "$0" --regid "$0" --clear-groups "$@"`, user}, args...)
	}
	var out bytes.Buffer
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = term.home, term.env, &out, &out
	cmd.SysProcAttr, cmd.WaitDelay = &syscall.SysProcAttr{Setpgid: true}, waitLimit
	if err := term.machine.start(cmd); err != nil {
		return err
	}
	if err := cmd.Wait(); err != nil {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // the group may be empty
		return fmt.Errorf("%w:\n%s", err, &out)
	}
	return nil
}
