//go:build slow

package claimsearch

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"holdfast/internal/concern"
	"holdfast/offsite/friend"
	"holdfast/offsite/remote"
)

// keeper is the machine of a friend who keeps a copy. It is not on the site, so a recovery can reach it.
type keeper struct {
	w       *world
	machine string
	disk    *disk
	port    int
	known   string        // the address that the owner has
	ahead   time.Duration // of the world's clock
	stop    func()        // nil while it is off

	hasMoved, isEnding bool
}

const (
	roomyOffer = "100MB"
	leastOffer = "1MB"
)

func newKeeperCopy(w *world) *offsite {
	k := &keeper{w: w, machine: w.fresh("keeper"), port: 4820}
	k.disk = w.newDisk(w.path(k.machine, "big"))
	line := k.run(k.disk.at, "--offer", roomyOffer, "--listen", k.listen(), "--router", "off", "--no-service")
	k.learn(line)
	k.comeBack()
	w.t.Cleanup(k.leave)
	return &offsite{place: k, address: func() string { return k.known }, addArgs: []string{line}, open: k.open}
}

func (k *keeper) listen() string { return fmt.Sprint("127.0.0.1:", k.port) }

// run runs offsite keep, and returns the line that it may have printed.
func (k *keeper) run(args ...string) string {
	return strings.TrimSpace(k.w.succeed(k.w.runOn(k.machine, append([]string{"offsite", "keep"}, args...)...)).out)
}

func (k *keeper) learn(line string) {
	read, err := remote.ReadLine([]string{line}, nil)
	k.w.must(err)
	k.known, k.hasMoved = read.Address.String(), false
}

// open leads over the line if the kit's address does, and otherwise to his disk.
func (k *keeper) open() ([]string, func()) {
	if k.whereabouts() == present && !k.hasMoved {
		return []string{"--offsite", k.known}, func() {}
	}
	return []string{"--offsite", k.disk.showReadOnly()}, func() {}
}

// name is the start of each of his addresses.
func (k *keeper) name() string { return k.known[:len("friend:")+8] }

func (k *keeper) whereabouts() state {
	if k.stop == nil {
		return away
	}
	return present
}

// comeBack runs the service under his own clock, unless it runs.
func (k *keeper) comeBack() {
	if k.stop != nil {
		return
	}
	ahead := k.ahead
	home := friend.Home{Dir: k.w.path(k.machine, "home"), Now: func() time.Time { return k.w.now().Add(ahead) }}
	service := friend.Service{Home: home, Log: slog.New(slog.DiscardHandler), Routes: func() []concern.Route { return nil }}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		if err := service.Run(ctx); err != nil {
			k.w.t.Error(err)
		}
	})
	k.stop = func() { cancel(); running.Wait() }
	k.w.await("the friend's service", func() bool { report, _ := home.Service(); return report.Listens })
}

func (k *keeper) leave() {
	if k.stop != nil {
		k.stop()
		k.stop = nil
	}
}

// whileOff changes something between two starts of the service.
func (k *keeper) whileOff(change func()) {
	k.leave()
	change()
	k.comeBack()
}

func (k *keeper) wipe()                          { k.whileOff(k.disk.wipe) }
func (k *keeper) rot(hit func(name string) bool) { k.disk.rot(hit) }

func faultsOfKeeper() []fault {
	return []fault{
		{"full-space", true, atKeeper((*keeper).fillSpace)},
		{"friend-off", true, atKeeper((*keeper).leave)},
		{"dead-disk-at-friend", true, atKeeper(func(k *keeper) { k.whileOff(func() { k.disk.wipe(); k.disk.discard() }) })},
		{"space-taken-back", true, atKeeper(func(k *keeper) { k.end("--now", "--yes") })},
		{"notice", true, atKeeper(func(k *keeper) { k.end() })},
		{"new-address", true, atKeeper((*keeper).move)},
		{"ended-key", true, atKeeper(func(k *keeper) { k.run("--new-line") })},
		{"wrong-clock", true, atKeeper(func(k *keeper) { k.whileOff(func() { k.ahead = 90 * 24 * time.Hour }) })},
	}
}

// keeper returns nil unless the owner has a copy at a friend. A story has at most one.
func (w *world) keeper() *keeper {
	for _, c := range w.offsite {
		if k, is := c.place.(*keeper); is {
			return k
		}
	}
	return nil
}

// atKeeper has a friend switch his machine on, and do some harm. His copy then has its next run.
func atKeeper(harm func(*keeper)) func(*world) {
	return func(w *world) {
		if k := w.keeper(); k != nil {
			k.comeBack()
			harm(k)
		}
		w.switchOn()
		w.run("offsite", "run")
	}
}

// fillSpace lowers the offer, and has the owner back up once more.
func (k *keeper) fillSpace() {
	k.w.runOn(k.machine, "offsite", "keep", "--offer", leastOffer) // it fails without his disk
	k.w.switchOn()
	k.w.backUp()
}

func (k *keeper) end(flags ...string) {
	k.run(append([]string{"--end"}, flags...)...)
	k.isEnding = true
}

func (k *keeper) move() {
	k.port, k.hasMoved = k.port+1, true
	k.whileOff(func() { k.run("--listen", k.listen()) })
}

// ofKeeper makes a way of what the owner asks of the friend.
func ofKeeper(follow func(*keeper, step) (result, bool)) way {
	return func(w *world, s step) (result, bool) {
		if w.keeper() == nil {
			return result{}, false
		}
		w.switchOn()
		return follow(w.keeper(), s)
	}
}

func (k *keeper) switchOn(step) (result, bool) {
	if k.whereabouts() == present {
		return result{}, false
	}
	k.comeBack()
	return result{}, true
}

// sendsLine gives the owner the line of a flag, which she adds.
func sendsLine(flag string) way {
	return ofKeeper(func(k *keeper, _ step) (result, bool) {
		k.comeBack()
		line := k.run(flag)
		k.learn(line)
		return k.w.run("offsite", "add", line), true
	})
}

// giveAddressLine repeats the command that could not read the copy, with the friend's new line in place of his address.
func (k *keeper) giveAddressLine(s step) (result, bool) {
	args := slices.Clone(s.trouble.args)
	at := slices.Index(args, "--from-offsite")
	if at < 0 {
		return result{}, false
	}
	args[at+1] = k.run("--address-line")
	k.learn(args[at+1])
	r := k.w.run(args...)
	if r.code == 0 {
		k.w.discardUnused()
	}
	return r, true
}

// offerMore ends with the copy's next run.
func (k *keeper) offerMore(step) (result, bool) {
	k.comeBack()
	k.run(k.disk.at, "--offer", roomyOffer)
	return k.w.run("offsite", "run"), true
}

func (k *keeper) setClock(s step) (result, bool) {
	k.whileOff(func() { k.ahead = 0 })
	return k.w.typeIn(s)
}

// replaceDisk follows the hint that the friend's own machine gives him.
func (k *keeper) replaceDisk(s step) (result, bool) {
	if k.isEnding {
		return result{}, false
	}
	k.comeBack()
	if shown := k.w.runOn(k.machine, "offsite", "keep"); shown.code == 0 || !strings.Contains(shown.text(), "--move-here DIR") {
		return result{}, false
	}
	k.disk = k.w.newDisk(k.w.path(k.machine, k.w.fresh("new")))
	k.run(k.disk.at, "--move-here", "--yes")
	return k.w.typeIn(s)
}

// giveUp adds a disk in the place of a friend who has ended the space.
func (k *keeper) giveUp(s step) (result, bool) {
	w := k.w
	if !k.isEnding {
		return result{}, false
	}
	if r := w.addCopy(newFolderCopy(w)); r.code != 0 {
		return r, true
	}
	w.offsite = slices.DeleteFunc(w.offsite, func(c *offsite) bool { return c.place == place(k) })
	return w.typeIn(s)
}
