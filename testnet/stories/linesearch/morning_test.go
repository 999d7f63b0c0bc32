//go:build slow

package linesearch

import (
	"encoding/json"
	"io"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/dev/virtualnet"
	"holdfast/internal/prose"
	"holdfast/internal/system/sockets"
	"holdfast/node"
	"holdfast/node/nodeconfig"
	"holdfast/testnet/stories/streettest"
)

// TestMorningLook has one shop miss a night, and another burn down. The others learn of both from one command
// and one alarm, and do only what those print.
func TestMorningLook(t *testing.T) {
	if os.Getenv(envPlays) == "" {
		playApart(t, "-test.run=^TestMorningLook$")
		return
	}
	t.Chdir(t.TempDir()) // a job changes the folder
	streettest.Play(t, 1, func(s *streettest.Street) {
		m := foundMornings(s)
		defer m.close()
		m.oneFailsForANight(m.Shops[3])
		m.oneStartsAnotherVault(m.Shops[1])
		m.oneBurnsDown(m.Shops[2])
	})
}

// mornings is five shops that back up each night. Idle nodes cost CPU time, so they run only from the backups
// until the morning look. That also restarts each of them every day.
type mornings struct {
	*streettest.Street
	open    []*shop
	inboxes []*http.Server
	founded time.Time

	mu    sync.Mutex
	heard map[string][]alarm // about backups, by shop
}

type alarm struct{ Kind, Category, Message string }

func foundMornings(s *streettest.Street) *mornings {
	m := &mornings{Street: s, heard: map[string][]alarm{}}
	m.open = s.Found("1GB", slices.Repeat([]virtualnet.Line{{}}, 5)...)
	time.Sleep(time.Minute)
	m.look(m.open[0], exit.Done, `^network street: all 5 operators can be reached\n`, `\nshop5 +none\n`)
	m.founded = time.Now()
	for _, one := range m.open {
		m.addInbox(one)
		s.Must(os.Mkdir(one.Path("files"), 0o700))
		s.Must(os.WriteFile(one.Path("files", "orders"), []byte(one.Name), 0o600))
		one.Run("setup", one.Path("files"), "--yes", "--no-schedule", "--no-dumps", "--kit", one.Path("kit.txt"))
	}
	m.look(m.open[0], exit.Done, `^network street: all 5 operators can be reached; all back up on time\n`)
	return m
}

// addInbox gives a shop's node a webhook on its own machine.
func (m *mornings) addInbox(one *shop) {
	l, err := sockets.Listen(one.Context(), "tcp", "127.0.0.1:8025")
	m.Must(err)
	server := &http.Server{ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Connection", "close")
		var a alarm
		if json.NewDecoder(r.Body).Decode(&a) == nil && a.Category == "backups" {
			m.mu.Lock()
			defer m.mu.Unlock()
			m.heard[one.Name] = append(m.heard[one.Name], a)
		}
	})}
	go server.Serve(l) //nolint:errcheck // it ends with close
	m.inboxes = append(m.inboxes, server)
	c, err := nodeconfig.ReadConfig(one.NodeDir())
	m.Must(err)
	c.Notify.Webhook = "http://" + l.Addr().String()
	m.Must(nodeconfig.WriteConfig(one.NodeDir(), c))
}

func (m *mornings) close() {
	for _, server := range m.inboxes {
		m.Must(server.Close())
	}
}

// morningOf runs the jobs of a day, and lets the nodes catch up with each other.
func (m *mornings) morningOf(day int) {
	const lateInTheNight = 4 * time.Hour
	m.restAllUntil(m.founded.AddDate(0, 0, day).Add(lateInTheNight))
	for _, one := range m.open {
		one.Try(m.Context(), "run") // the look says whether it has worked
	}
	time.Sleep(7 * time.Minute)
}

func (m *mornings) restAllUntil(t time.Time) {
	for _, one := range m.open {
		one.StopNode()
	}
	time.Sleep(time.Until(t))
	for _, one := range m.open {
		one.StartNode()
	}
	time.Sleep(time.Minute)
}

// look returns all that network status prints.
func (m *mornings) look(at *shop, code exit.Kind, patterns ...string) string {
	m.Helper()
	r := at.Try(m.Context(), "network", "status", "--exit-code")
	m.Logf("%s$ holdfast network status --exit-code\n%s%s", at.Name, r.Out, r.Err)
	if r.Code != code.Code {
		m.Fatalf("the exit code is %d, not %d", r.Code, code.Code)
	}
	for line := range strings.Lines(r.Out) {
		if prose.Columns(strings.TrimSuffix(line, "\n")) > 80 {
			m.Errorf("too long: %s", line)
		}
	}
	m.shows(r.Out, patterns...)
	return r.Out + r.Err
}

// shows returns the submatches of the last pattern.
func (m *mornings) shows(text string, patterns ...string) (found []string) {
	m.Helper()
	for _, pattern := range patterns {
		found = regexp.MustCompile(pattern).FindStringSubmatch(text)
		if found == nil {
			m.Fatalf("no %q in:\n%s", pattern, text)
		}
	}
	return found
}

// allHaveHeard returns the last message of the first shop.
func (m *mornings) allHaveHeard(kinds ...string) (last string) {
	m.Helper()
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, one := range slices.Backward(m.open) {
		if !slices.EqualFunc(m.heard[one.Name], kinds, func(a alarm, kind string) bool { return a.Kind == kind }) {
			m.Fatalf("%s has heard %q, not %q", one.Name, m.heard[one.Name], kinds)
		}
		for _, a := range m.heard[one.Name] {
			last = a.Message
		}
	}
	return last
}

// fetch reads a page of a shop's node.
func (m *mornings) fetch(at *shop, path string) string {
	addr, err := node.AdminAddr(at.NodeDir())
	m.Must(err)
	request, err := http.NewRequestWithContext(at.Context(), http.MethodGet, "http://"+addr+path, nil)
	m.Must(err)
	response, err := (&http.Transport{DialContext: sockets.Dial, DisableKeepAlives: true}).RoundTrip(request)
	m.Must(err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	m.Must(err)
	return string(body)
}

func (m *mornings) oneFailsForANight(failing *shop) {
	m.Must(os.Rename(failing.Path("files"), failing.Path("unmounted")))
	m.morningOf(1)
	at := m.open[0]
	screen := m.look(at, exit.Attention, `^network street: shop4 has missed a backup; all 5`, `\nshop4 +MISSED +28h`, `\nshop5 +on time +7m`)
	m.shows(at.Run("network", "status", "--json").Out, `"needs_attention":true`, `"name":"shop4"[^{]*"state":"missed"`)
	m.shows(at.Run("node", "status").Out, `info: backups: shop4 has missed a backup`, `\nthe node serves; for the missed backup, see: holdfast network status\n`)
	m.shows(m.fetch(at, "/metrics"), `holdfast_participant_backup_state\{[^}]*participant="shop4",state="missed"\} 1`)
	m.shows(m.fetch(at, "/"), `Shop4 has missed a backup\.`, `<bdi>shop4</bdi></th>\s*<td><span class="mark watch">missed`, `</html>`)

	asked := m.shows(screen, `ask shop4 to run "holdfast ([^"]+)"`)[1]
	status := failing.Try(m.Context(), strings.Fields(asked)...)
	again := m.shows(status.Out, `job files FAILED.* next: holdfast (run .*)`)[1]
	m.Must(os.Rename(failing.Path("unmounted"), failing.Path("files")))
	failing.Run(strings.Fields(again)...)
	m.look(at, exit.Done, `all back up on time`)
	m.allHaveHeard()
}

func (m *mornings) oneStartsAnotherVault(owner *shop) {
	owner.Run("vault", "create", "second", "--kit", owner.Path("second.txt"), "--no-paper", "--yes")
	owner.Run("backup", "--vault", "second", owner.Path("files"))
	at := m.open[0]
	screen := m.look(at, exit.Done, `all back up on time`)
	ids := m.shows(screen, `\nshop2 +on time .* (\.\.\w+)\n  older vault +7m.* (\.\.\w+)\n`)
	newest, older := ids[1], ids[2]
	usage := at.Run("node", "usage", "--month", "this").Out
	m.Log("\n" + usage)
	m.shows(usage, newest+` .*\n`+older+` .*\n +older than `+newest)
	facts := at.Try(m.Context(), "node", "evict", older).Out // without a terminal it gives no notice
	m.Log("\n" + facts)
	m.shows(facts, `owner +shop2\n`, `newer vault +`+newest+` has a backup of`)
}

func (m *mornings) oneBurnsDown(burnt *shop) {
	m.morningOf(2)
	m.look(m.open[0], exit.Done, `all back up on time`)
	burnt.PowerOff()
	m.open = slices.DeleteFunc(slices.Clone(m.open), func(one *shop) bool { return one == burnt })
	m.morningOf(4)
	m.look(m.open[0], exit.Attention, `^network street: shop3 has missed a backup\n1 of 5 operators cannot be reached`)
	m.allHaveHeard()
	m.morningOf(5) // after a weekend, the backup of this night would only be a little late
	m.look(m.open[0], exit.Attention, `^network street: shop3 has missed a backup\n`, `\nshop3 +MISSED +3d ago`)
	m.allHaveHeard()
	m.restAllUntil(time.Now().Add(3 * time.Hour))
	time.Sleep(7 * time.Minute)
	m.look(m.open[0], exit.Attention, `^network street: shop3 has stopped backing up`, `\nshop3 +SILENT +3d ago`)
	m.allHaveHeard("node_alert")
	m.morningOf(6)
	m.look(m.open[0], exit.Attention, `^network street: shop3 has stopped backing up`, `\nshop3 +SILENT +4d ago`)
	told := m.allHaveHeard("node_alert")
	m.Log(told)
	removal := strings.Fields(m.shows(told, `shop3 has stopped making backups.* each operator runs: holdfast (.*)`)[1])
	for _, one := range m.open {
		one.Run(removal...)
	}
	time.Sleep(10 * time.Minute) // a node tells no end of an alarm in its first quarter of an hour
	m.allHaveHeard("node_alert", "node_recovered")
	m.shows(m.open[0].Run("network", "status").Out, `\nshop3 +removed +4d ago`)
}
