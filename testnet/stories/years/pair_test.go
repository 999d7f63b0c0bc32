//go:build slow

package years

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// This file holds the pair of gateways, as "Run a standby gateway" of the manual describes it.

// pair serves the vault from its first event until the vault is moved.
type pair struct {
	device, keys   string // the key and the key file that the machines share
	writer, second string // the machines; second is empty while it is lost
	standby        *gateway
}

func (p *pair) machines() []string {
	if p.second == "" {
		return []string{p.writer}
	}
	return []string{p.writer, p.second}
}

// writer returns the machine for the commands that change buckets.
func (w *world) writer() string {
	if w.pair != nil {
		return w.pair.writer
	}
	return w.shop
}

func (w *world) stopShopGateway() {
	if w.pair == nil {
		w.stopGateway()
	}
}

// pairMachine returns an empty machine whose alarms go to the owner, and name it.
func (w *world) pairMachine() string {
	machine := w.fresh("gateway")
	w.write(configOf(machine), fmt.Sprintf("[notify]\nwebhook = %q\n", w.routes.URL+"/"+owner+"?"+filepath.Base(machine)))
	return machine
}

// setUpPair replaces the gateway on the shop's machine, unless that has been done.
func (w *world) setUpPair(e *episode) {
	if w.pair != nil {
		return
	}
	w.lockInvoice("invoice-1") // the gateway that stops has no time for its hold
	w.stopGateway()
	p, file := &pair{keys: w.fresh("keys"), writer: w.pairMachine()}, w.fresh("pair")
	r := w.do(p.writer, "s3", "pair", "export", file, "--phrase-file", w.kit, "--device", "pair", "--keys", p.keys, "--json")
	p.device, w.pair, e.silent = find(`"device":"(\w+)"`, r.out), p, false
	w.expect(e, owner, 0, "enrolled")
	w.joinPair(file)
	w.replaceGateway()
}

func (w *world) joinPair(file string) {
	machine := w.pairMachine()
	w.do(machine, "s3", "pair", "join", file, "--keys", w.pair.keys)
	check(os.Remove(file))
	w.pair.second = machine
}

// completePair replaces a lost machine. That needs no words.
func (w *world) completePair() {
	if w.pair != nil && w.pair.second == "" {
		file := w.fresh("pair")
		w.do(w.pair.writer, "s3", "pair", "export", file)
		w.joinPair(file)
		w.startStandby()
	}
}

// giveUpPair is for a move, after which the shop's machine serves the new vault.
func (w *world) giveUpPair() {
	if w.pair != nil {
		for _, machine := range w.pair.machines() {
			w.dropAlarmsOf(filepath.Base(machine))
		}
		w.pair = nil
	}
}

func (w *world) startStandby(flags ...string) {
	if w.stopStandby(); w.pair.second == "" {
		return
	}
	g := w.serve(w.pair.second, append(flags, "--standby")...)
	g.await(&g.standsBy, "the second gateway does not stand by")
	w.pair.standby = g
	if code := w.readiness(g); code != http.StatusServiceUnavailable {
		w.fail(exact, "a standby answers %d at /_readyz", code)
	}
}

// readiness returns the status code that a load balancer gets.
func (w *world) readiness(g *gateway) int {
	reply := must(http.DefaultClient.Do(must(http.NewRequestWithContext(w.ctx, http.MethodGet, g.url+"/_readyz", http.NoBody))))
	check(reply.Body.Close())
	return reply.StatusCode
}

// awaitNewKey follows a revocation. A gateway that has looked between the change of the vault's key and its own new
// enrolment tries again some real seconds later, which the next jump of the clock would turn into hours.
func (w *world) awaitNewKey() {
	w.stopStandby()
	tick, limit := time.NewTicker(100*time.Millisecond), time.After(time.Minute)
	defer tick.Stop()
	for w.readiness(w.gateway) != http.StatusOK {
		select {
		case <-tick.C:
		case <-limit:
			panic(fmt.Errorf("the gateway takes no writes after a revocation: %v", w.gateway.lastWords.Load()))
		}
	}
	w.call([]string{"check the gateway"})
	w.startStandby()
}

func (w *world) stopStandby() {
	if w.pair != nil && w.pair.standby != nil {
		w.pair.standby.stop()
		w.pair.standby = nil
	}
}

// changeKeys runs a command of s3 key. A standby follows in real time, so it stops until the writer has committed the
// change: otherwise the next jump of the clock would look like hours with other keys.
func (w *world) changeKeys(args ...string) {
	w.stopStandby()
	w.run(w.writer(), append([]string{"s3", "key"}, args...)...)
	w.ahead.Add(int64(2 * time.Minute))
	w.call([]string{"check the gateway", "commit the buckets"})
	if w.pair != nil {
		w.startStandby()
	}
}

// followWriter is the load balancer. After a takeover that no event has caused, the alarm is the only failure.
func (w *world) followWriter() {
	if p := w.pair; p != nil && p.standby != nil && p.standby.writable.Load() {
		w.gateway, p.standby, p.writer, p.second = p.standby, w.gateway, p.second, p.writer
	}
}

// handOver ends the writer just after it has acknowledged writes, and returns when the standby serves them.
func (w *world) handOver() {
	w.putInBucket(live, fmt.Sprint("page-", w.day%12), w.noise(large))
	w.lockInvoice(fmt.Sprint("invoice-", w.day%3))
	w.gateway.stop()
	p, next := w.pair, w.pair.standby
	w.gateway, p.standby, p.writer, p.second = nil, nil, p.second, p.writer
	w.sendClientsTo(next)
	w.readAtGateway(live)
	began, wait := w.day, w.toNextSunday()
	if wait == 1 { // the daily upkeep may not be due by then
		wait += 7
	}
	w.plans(wait, "look at the holds", func() { w.checkHolds(began) })
}

// checkHolds expects a hold for each version that was locked by a day.
func (w *world) checkHolds(by int) {
	if w.isOpen(ofNodes) {
		return
	}
	found := 0
	for line := range strings.Lines(w.do(w.writer(), "bucket", "locked", tax, "--json").out) {
		var v struct {
			Hold  string
			Until time.Time `json:"retain_until"`
		}
		if check(json.Unmarshal([]byte(line), &v)); !v.Until.IsZero() && !v.Until.After(firstDay().AddDate(0, 0, by+lockDays+1)) {
			if found++; v.Hold == "" {
				w.fail(exact, "the new writer has made no hold for %s", line)
			}
		}
	}
	if found == 0 {
		w.fail(exact, "the new writer lists no locked version")
	}
}

// stopWriter restarts the writer, as for an upgrade. The standby may have followed it for months.
func stopWriter(w *world, e *episode) {
	w.setUpPair(e)
	w.completePair()
	w.handOver()
	w.startStandby()
}

// loseWriter first lets a gateway write that has no time for a last commit. Its end then looks like a crash to all others.
func loseWriter(w *world, e *episode) {
	w.setUpPair(e)
	w.completePair()
	w.startStandby("--stop-timeout", "0")
	w.handOver()
	w.startStandby()
	w.handOver()
	w.dropAlarmsOf(filepath.Base(w.pair.second))
	w.pair.second = ""
	w.expectChange(e)
	e.undone = func() string {
		if w.pair != nil && w.pair.standby == nil {
			return "the writer has no standby"
		}
		return ""
	}
}

func (w *world) expectChange(e *episode) {
	e.silent, e.unclean = false, true
	w.expectOfWriter(e, "gateway_changed")
}
