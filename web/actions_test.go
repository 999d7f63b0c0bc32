//go:build slow

package web

import (
	"context"
	"net/url"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"holdfast/app/leaving"
	"holdfast/health"
	"holdfast/health/healthtest"
	"holdfast/health/lossalarm"
	"holdfast/ledger"
	"holdfast/node"
	"holdfast/node/drain"
	"holdfast/vault/follow"
	"holdfast/vault/status"
	"holdfast/web/overview"
)

// prints returns the commands of a stand-in that prints messages.
func prints(messages ...string) string {
	return "cat <<'END'\n" + strings.Join(messages, "\n") + "\nEND\n"
}

// step posts a form to an action, waits for the end of its task, and returns the page.
func (m *machine) step(page string, form url.Values, text string) string {
	m.t.Helper()
	m.ask("POST", m.url+page, form)
	for {
		if body := m.until(page, text); !strings.Contains(body, "outcome still") {
			return body
		}
	}
}

func confirmation(preview string) url.Values {
	return url.Values{"token": {regexp.MustCompile(`name="token" value="(\w+)"`).FindStringSubmatch(preview)[1]}, "kit": {someWords}}
}

// ran checks the last command: the kit is on its input exactly if it asks for one.
func (m *machine) ran(want string) {
	m.t.Helper()
	args, _ := os.ReadFile(m.cfg.Program + ".args")
	input, _ := os.ReadFile(m.cfg.Program + ".input")
	got := strings.TrimSpace(strings.ReplaceAll(string(args), m.cfg.Home.Dir, "DIR"))
	if got != "--json "+want || (string(input) == someWords) != strings.Contains(want, "--phrase-file=-") {
		m.t.Errorf("it ran %s with the input %q, not %s", got, input, want)
	}
}

// eventful is a vault with a concern of each kind that an action resolves.
func eventful() *fake {
	f := alarmed()
	facts := &f.facts
	facts.Verdict, facts.Next, facts.Operators[3].Silent = status.VerdictSafe, status.Step{Kind: status.StepNone}, false
	facts.Requests[0].Kind, facts.Requests[0].State, facts.Requests[0].Reason = ledger.RequestCharter, ledger.StatePassed, ""
	facts.Requests[0].Changes = troubled().d.Open[1].Facts.Changes
	facts.Due, facts.Leaving = []overview.Due{{Kind: follow.Leaves, Name: "garage"}}, []string{"garage"}
	facts.Losses = []overview.SuddenLoss{
		{Key: "a", ID: "a1", Before: noon.Add(-day), Kept: true, Host: "till", Paths: []string{"/var/lib/till"}, Snapshot: "9e07", Newest: "51c0"},
		{Key: "b", ID: "b1", Bucket: "photos"},
	}
	facts.Concerns = append([]overview.Concern{
		{Kind: lossalarm.SuddenLoss, Key: "a", Severity: "critical"}, {Kind: lossalarm.BucketLoss, Key: "b", Severity: "critical"},
		{Kind: health.OperatorLeaving, Severity: "warning"}, {Kind: health.ChangeUrgent, Severity: "warning"},
	}, facts.Concerns[:2]...)
	return f
}

func acting(t *testing.T, commands string) *machine {
	m := newMachine(t, []string{"shop"}, eventful()).withNode(node.Status{}, nil).standIn(commands).serve()
	m.until("vault/shop/", "Leaving the network")
	return m
}

const someAddress = `{"message_type":"node_address","line":"hfinv1xyz","addresses":["/ip4/192.0.2.7/tcp/4710"]}`

const changed = `{"message_type":"charter","state":"done"}`

func TestEachActionRunsItsCommand(t *testing.T) {
	m := acting(t, prints(changed, `{"message_type":"network_invitation","code":"hfinv1abc","scope":"local"}`, someAddress,
		`{"message_type":"news","id":"1","message":"office has deleted 1 snapshot"}`))
	const v = "vault/shop/do/"
	for _, c := range []struct{ page, form, preview, result, command string }{
		{"do/create?", "network=High+Street&name=--yes&offer=5", "", "is created", "network create --dir=DIR --offer=5GB --name=--yes -- high-street"},
		{"do/invite?", "name=-x&role=operator&quota=50", "", "hfinv1abc", "network invite --dir=DIR -- -x"},
		{"do/host-name?", "host-name=shop.example", "", "shop.example", "node hostname --dir=DIR -- shop.example"},
		{"do/address?", "ip=192.0.2.7", "", "hfinv1xyz", "node address --dir=DIR -- 192.0.2.7"},
		{"do/leave?", "", "", "is leaving", "node leave --no-wait --dir=DIR"},
		{"do/stay?", "", "", "node stays", "node leave --cancel --dir=DIR"},
		{"do/stop?", "", "", "is stopped", "node service remove --dir=DIR"},
		{v + "offsite?", "address=--yes&access-key=id&secret-key=secret&sure=yes", "", "copy is complete", "offsite add --yes --key-file=- -- --yes"},
		{v + "heal?", "", "", "has put back", "offsite run"},
		{v + "offsite-run?", "", "", "is up to date", "offsite run"},
		{v + "offsite-verify?copy=c0&", "", "", "has found no fault", "offsite run --verify -- c0"},
		{v + "offsite-read?copy=c0&", "", "", "has found no fault", "offsite run --read-all -- c0"},
		{v + "revoke?", "device=key2", "will never again", "till</bdi> is locked out", "vault device revoke --phrase-file=- -- key2"},
		{v + "renew?", "", "This ends an open request", "in force", "vault change --phrase-file=- --renew"},
		{v + "finish?request=ea8ef63200&", "", "", "in force", "vault change --phrase-file=- -- ea8ef63200"},
		{v + "veto?request=ea8ef63200&", "", "", "request <bdi>ea8ef632", "release veto --phrase-file=- -- ea8ef63200"},
		{v + "undo?request=77aa01bc00&", "", "", "have undone", "trash undo -- 77aa01bc00"},
		{v + "acknowledge?", "", "Read these events", "are acknowledged", "news --seen"},
		{v + "accept-loss?loss=a&", "why=intended", "", "is ended", "loss accept 51c0 --only a1"},
		{v + "accept-loss?loss=a&id=a1&", "why=restored", "", "is ended", "loss accept 51c0 --only a1 --restored"},
		{v + "accept-loss?loss=b&", "why=always", "", "is ended", "loss accept --bucket photos --only b1 --always"},
	} {
		page := c.page + "run=1"
		form, _ := url.ParseQuery(c.form)
		if form.Set("kit", someWords); c.preview != "" {
			form = confirmation(m.step(page, form, c.preview))
		}
		m.step(page, form, c.result)
		m.ran(c.command)
	}
}

func TestAChangeThatWaitsIsNoFailure(t *testing.T) {
	fails := func(code string) string {
		return prints(`{"message_type":"exit_error","error":{"code":"`+code+`"}}`) + "exit 1"
	}
	waits := prints(`{"message_type":"charter","state":"waits"}`)
	for commands, want := range map[string]string{
		waits + fails("E_RETENTION"): "has to wait", waits + fails("E_NETWORK"): "cannot be reached now", fails("E_RETENTION"): "did not work",
		fails("E_WRONG_PHRASE"): "Check each word",
	} {
		acting(t, commands).step("vault/shop/do/finish?request=ea8ef63200&run=1", url.Values{"kit": {someWords}}, want)
	}
}

const somePlan = `{"message_type":"network_plan","changes":true,"steps":[` +
	`{"kind":"leaves","name":"garage","outcome":"included","action":"replace","newcomer":{"name":"florist","key":"k1","invited_by":"bakery"}},` +
	`{"kind":"arrives","name":"kiosk","key":"k2","outcome":"declined"},{"kind":"gone","name":"school","outcome":"needs_guardians"}]}`

func TestFollowingAcceptsOnlyWhomItHasNamed(t *testing.T) {
	m, page := acting(t, prints(somePlan, changed)), "vault/shop/do/follow?decline=k3&run=1"
	preview := m.step(page, nil, "is new to your vault")
	m.ran("vault change --follow-network --dry-run --decline=k3")
	if !strings.Contains(preview, "follow?accept=k2&amp;decline=k3") || !strings.Contains(preview, "add-guardian") {
		t.Errorf("a button is missing:\n%s", preview)
	}
	m.step(page, confirmation(preview), "in force")
	m.ran("vault change --phrase-file=- --follow-network --decline=k3 --accept=k1")
}

const someMove = `{"message_type":"move_plan","snapshots":412,"strict_holds":[{"id":"9e07c1aa55","until":"2032-01-01T12:00:00Z"}]}
{"message_type":"move_vault","threshold":2,"guardians":[{"name":"Anna"},{"name":"Chen"}],"times":[{"flag":"trash","seconds":604800}],` +
	`"operators":[{"name":"bakery","key":"k1","fingerprint":"q7x2hT9dLm","chosen":true},{"name":"kiosk","key":"k2"}]}`

func TestAMoveUsesTheOperatorsThatItHasShown(t *testing.T) {
	for switched, want := range map[string]string{"true": "is moved", "false": "still uses the old vault"} {
		end := prints(`{"message_type":"move","old_name":"shop-old","switched":` + switched + `}`)
		m, page := acting(t, "case \"$*\" in *dry-run*)\n"+prints(someMove)+";; *)\n"+end+"esac"), "vault/shop/do/move?run=1"
		m.step(page, confirmation(m.step(page, url.Values{"leave": {"junk\r\n"}}, "9e07c1aa")), want)
		m.ran("vault move --yes --config=DIR/holdfast.toml --language=en --leave=junk --operator=k1")
	}
}

func TestTooFewGuardiansLeadToAMove(t *testing.T) {
	f := healthy()
	f.facts.Threshold = 3
	m := newMachine(t, []string{"shop"}, f).serve()
	m.until("vault/shop/", safeWords)
	body := m.step("vault/shop/do/replace-guardian?run=1", url.Values{"old": {"Anna"}, "name": {"Dora"}}, "Too few guardians")
	if !strings.Contains(body, "do/move") || !strings.Contains(body, "hfinv1") {
		t.Error(body)
	}
}

func TestOneFirstGuardianIsRefusedBeforeTheKitIsAskedFor(t *testing.T) {
	m := newMachine(t, []string{"shop"}, empty()).serve()
	got, err := previewAppointment(t.Context(), &order{Server: m.Server, Vault: m.vault("shop"), Values: url.Values{"new": {"Anna"}}})
	if err != nil || got.Text.Key != "appoint_both" || !got.IsRefusal() {
		t.Errorf("%+v, %v", got, err)
	}
}

// leavingNode is a machine whose node has waited for more than the notice.
func leavingNode(t *testing.T) *machine {
	d := drain.Status{Voting: 1}
	m := newMachine(t, nil).withNode(node.Status{Name: "garage", Capacity: 500 << 30, Drain: &d}, nil).standIn("")
	m.askLeaving = func(context.Context) (leaving.Progress, error) {
		v := leaving.Vault{ID: "bafy1", Owner: "kiosk"}
		return leaving.Progress{
			Drain: d, NoticeEnds: noon.Add(-time.Hour), Waits: []leaving.Wait{{Vault: v, For: leaving.OwnerReplaces}},
			Losses: []leaving.Loss{{Vault: v, Harm: leaving.Data, Stops: true}},
		}, nil
	}
	return m.serve()
}

func TestALeavingNodeSaysWhatAVaultWouldLose(t *testing.T) {
	m := leavingNode(t)
	m.until("node", "do/go-without")
	m.until("do/go-without", "would be lost")
	m.step("do/go-without?run=1", url.Values{"without": {"bafy1"}}, "is leaving")
	m.ran("node leave --no-wait --without=bafy1 --dir=DIR")
}

// Whatever stands in the verdict: a row with a button names no command, no button is there twice, and nothing stands
// beside "There is nothing to do".
func TestAConcernHasOneButtonAndNoCommand(t *testing.T) {
	m, all := newMachine(t, []string{"shop"}, healthy()), []overview.Facts{eventful().facts}
	for _, flaw := range healthtest.Flaws() {
		f := eventful().facts
		f.Verdict, f.Concerns = flaw.Facts().Verdict(), flaw.Facts().Concerns()
		all = append(all, f)
	}
	for _, kind := range constantsOf(t, "vault/status", "StepKind") {
		f := eventful().facts
		f.Next = status.Step{Kind: status.StepKind(kind), Names: []string{"/usb"}}
		f.Concerns = append(f.Concerns, overview.Concern{Kind: health.VotesLost, Severity: "warning"}.With(f.Store.Plan(f.Next)...))
		all = append(all, f)
	}
	for _, f := range all {
		got, offered := m.verdictOf(m.vault("shop"), knowledge{Facts: f, Have: true, Current: true}), map[string]bool{}
		for _, c := range append(got.Also, got.concern) {
			text := m.voices["en"].text(c.Text) + m.voices["en"].text(c.Next)
			if len(c.Buttons) > 0 && strings.Contains(text, "holdfast ") || c.Next.Key == "next_none" && len(got.Also) > 0 ||
				len(unseenButtons(c.Buttons, offered)) < len(c.Buttons) {
				t.Errorf("%s in %+v", text, got)
			}
		}
	}
	if body := m.serve().until("vault/shop/", safeWords); !strings.Contains(body, "There is nothing to do") {
		t.Error("a sound vault does not say so")
	}
}

func TestALeavingOperatorIsOneConcern(t *testing.T) {
	if body := acting(t, "").until("vault/shop/", "Complete the change"); strings.Contains(body, "do/follow") {
		t.Error("a change is offered that would void the open request")
	}
	f := eventful()
	f.facts.Requests = nil
	body := newMachine(t, []string{"shop"}, f).serve().until("vault/shop/", "do/follow")
	if strings.Count(body, "Leaving the network") != 1 {
		t.Error(body)
	}
}
