//go:build slow

package inspectcmd_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	signer "github.com/aws/aws-sdk-go-v2/aws/signer/v4"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/notify/mailtest"
	"holdfast/internal/webpage/pagetest"
	"holdfast/testnet"
)

const jobsByHand = `# Anna's backups
[notify]
mail = "anna@example.org" # the owner
smtp = %q

[jobs.shop]
paths = [
  %q, # the till
]
before = "true"   # a hook
schedule = "daily 03:30"
keep = { daily = 7 }
`

// An owner changes a job that was written by hand, makes an access key, and undoes a deletion in a bucket.
func TestChangesInABrowser(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, "it starts a browser and several processes")
	s := &story{T: t, b: pagetest.OpenFor(t, "http://127.0.0.1:", 20*time.Minute), dir: t.TempDir()}
	post, dir := mailtest.Start(t), t.TempDir()
	net, err := testnet.InProcess(t.Context(), testnet.Config{Dir: dir, Nodes: 4, Capacity: 2 << 30})
	s.must(err)
	t.Cleanup(func() { s.must(net.Down(context.Background())) })
	s.installProgram()
	owner := s.person("owner")
	for _, name := range []string{"till", "Photos", "Tax/2026"} {
		s.write(filepath.Join(owner.user, name, "file"), []byte(name))
	}
	s.write(filepath.Join(owner.home, "holdfast.toml"), fmt.Appendf(nil, jobsByHand, post.Addr(), filepath.Join(owner.user, "till")))
	owner.runs(0, "vault", "create", "shop", "--bootstrap", filepath.Join(dir, "bootstrap"), "--kit", "kit.txt", "--no-paper", "--yes", "--expiry-after", "90d", "--long-past=false")
	owner.runs(0, "schedule", "install", "--scheduler", "cron", "--wait-for-network", "7s")
	owner.changesTheJob(post)
	owner.rewindsABucket()
}

func (p *person) changesTheJob(post *mailtest.Server) {
	tick := func(name, value string) { p.b.Click(fmt.Sprintf("input[name=%q][value=%q]", name, value)) }
	p.opens("vault/shop/jobs", "Choose folders")
	p.shoot("job-buttons")
	p.opens("vault/shop/do/folders?job=shop", "All of owner")
	tick("path", filepath.Join(p.user, "Photos"))
	p.press(fmt.Sprintf("button[value=%q]", filepath.Join(p.user, "Tax")), nil, "All of Tax")
	p.shoot("job-folders")
	tick("path", filepath.Join(p.user, "Tax", "2026"))
	p.press("#go", nil, "2026 will be backed up too")
	p.shoot("job-folders-preview")
	p.press("#confirm", nil, "is changed")

	p.opens("vault/shop/do/schedule?job=shop", "Sunday")
	p.shoot("job-schedule")
	tick("day", "sun")
	p.press("#go", form{"hour": "22:15"}, "It runs next on")
	p.opens("vault/shop/do/keep?job=shop", "Keep every backup")
	p.shoot("job-keep")
	p.press("#go", form{"within": "90d", "daily": "", "monthly": "12", "hold": "yes"}, "These rules let none")
	p.shoot("job-keep-preview")
	p.press("#confirm", nil, "is changed")

	p.opens("vault/shop/do/route?job=shop", "by mail to anna@example.org")
	p.shoot("job-route")
	post.Refuse(true)
	p.press("#go", form{"mail": "typo@example.org"}, "has not been changed")
	post.Refuse(false)
	p.press("#go", form{"mail": "ben@example.org"}, "is changed")
	post.Await(p.T, "anna@example.org", "is being changed to: mail to ben@example.org", 1)
	p.opens("vault/shop/do/test-route?job=shop", "by mail to ben@example.org")
	p.shoot("job-test")
	p.press("#go", nil, "The test message was accepted")
	post.Await(p.T, "ben@example.org", "test message", 2)

	want := strings.NewReplacer(`"anna@example.org"`, `["ben@example.org"]`, "daily 03:30", "mon,tue,wed,thu,fri,sat 22:15",
		"{ daily = 7 }", `{ hold = true, monthly = 12, within = "90d" }`,
		"# the till\n", fmt.Sprintf("# the till\n  %q,\n  %q,\n", filepath.Join(p.user, "Photos"), filepath.Join(p.user, "Tax", "2026")),
	).Replace(fmt.Sprintf(jobsByHand, post.Addr(), filepath.Join(p.user, "till")))
	scripts, _ := filepath.Glob(filepath.Join(p.home, "holdfast-job-shop-*.sh"))
	for path, text := range map[string]string{
		filepath.Join(p.home, "holdfast.toml"): want, filepath.Join(p.user, "crontab"): "15 22 * * 1,2,3,4,5,6 ", scripts[0]: "--wait-for-network 7s",
	} {
		if got, err := os.ReadFile(path); err != nil || !strings.Contains(string(got), text) {
			p.Errorf("%s: %v\n%s\nlacks\n%s", path, err, got, text)
		}
	}
}

func (p *person) rewindsABucket() {
	p.opens("vault/shop/buckets", "This vault has no buckets")
	p.opens("vault/shop/do/add-key", "No gateway runs")
	p.startsTheGateway()
	p.opens("vault/shop/do/add-key", "What may it do?")
	p.shoot("key-add")
	p.b.Click(`input[value="all"]`)
	p.press("#go", form{"name": "till"}, "The key till is made")
	p.shoot("key-added")
	key := pagetest.Eval[[]string](p.b, `[...document.querySelectorAll(".line")].map((line) => line.innerText)`)
	s3 := p.speaksS3(key[2], aws.Credentials{AccessKeyID: key[0], SecretAccessKey: key[1]})
	s3("PUT", "/photos/cat.jpg", http.StatusOK)
	before := time.Now().Add(time.Second).Truncate(time.Second)
	p.eventually(func() bool { return time.Since(before) > time.Second })
	s3("DELETE", "/photos/cat.jpg", http.StatusNoContent)

	p.opens("vault/shop/changes?bucket=photos", "1 deleted")
	p.press(".losses a", nil, "Back to")
	p.shoot("rewind")
	p.press("#go", nil, "1 object comes back")
	p.shoot("rewind-preview")
	s3("GET", "/photos/cat.jpg", http.StatusNotFound)
	p.press("#confirm", nil, "Undo this")
	s3("GET", "/photos/cat.jpg", http.StatusOK)
	s3("DELETE", "/photos/cat.jpg", http.StatusNoContent)
	p.opens("vault/shop/changes?bucket=photos", "2 deleted")
	p.press("tr:first-child a.undo", nil, "keeps all other work")
	p.press("#go", nil, "1 object comes back")
	p.shoot("undo-preview")
	p.press("#confirm", nil, "are undone")
	p.opens("vault/shop/buckets", "1 object")
	if p.shoot("buckets"); strings.Contains(p.get("vault/shop/buckets"), key[1]) {
		p.Error("the list shows the secret")
	}
	p.opens("vault/shop/do/remove-key?id="+key[0], "loses its access")
	p.shoot("key-remove")
	p.press("#go", nil, "The key is removed")
	s3("GET", "/photos/cat.jpg", http.StatusForbidden)
	p.leave()
}

func (p *person) startsTheGateway() {
	p.Cleanup(func() { p.must(p.command("s3", "service", "remove").Run()) })
	p.opens("vault/shop/do/start-gateway?listen=127.0.0.1:0", "runs in the background")
	p.press("#go", nil, "This first key")
	p.shoot("gateway-started")
	p.opens("vault/shop/do/make-bucket", "It is private")
	p.press("#go", form{"name": "photos"}, "The bucket photos is ready")
}

// speaksS3 returns a function that sends a signed request, and checks its status.
func (p *person) speaksS3(endpoint string, key aws.Credentials) func(method, path string, status int) {
	return func(method, path string, status int) {
		p.Helper()
		r, err := http.NewRequest(method, endpoint+path, nil)
		p.must(err)
		r.Header.Set("X-Amz-Content-Sha256", "UNSIGNED-PAYLOAD")
		p.must(signer.NewSigner().SignHTTP(p.Context(), key, r, "UNSIGNED-PAYLOAD", "s3", "us-east-1", time.Now()))
		answer, err := http.DefaultClient.Do(r)
		p.must(err)
		defer answer.Body.Close()
		if body, _ := io.ReadAll(answer.Body); answer.StatusCode != status {
			p.Fatalf("%s %s: %s\n%s", method, path, answer.Status, body)
		}
	}
}
