package labcmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/bg"
	"holdfast/internal/prose"
	"holdfast/testnet"
)

// This file is the story of demo --platform.

// The machines of that story.
const (
	office   = "office" // of the trustees; it makes the vault
	gateway1 = "gateway-1"
	gateway2 = "gateway-2"
	trustee  = "trustee"
	rescue   = "rescue"
)

const (
	withWords       = "--phrase-file kit.txt"
	trusteePatience = 30 * time.Minute // a look at a large table can run out of time once, and is then repeated
)

// demoPlatformMessage is printed by demo --platform after its last step, when every object was found identical.
type demoPlatformMessage struct {
	Merchants      int     `json:"merchants"`        // that share the bucket
	Objects        int     `json:"objects"`          // that were compared by key, size and ETag
	Read           int     `json:"objects_read"`     // of those, the ones whose content was read and compared too
	Diff           float64 `json:"seconds_diff"`     // for the diff of one merchant
	Usage          float64 `json:"seconds_du"`       // for counting his objects
	OneMerchant    float64 `json:"seconds_merchant"` // for the rewind of one merchant
	FullService    float64 `json:"seconds_recovery"` // from the decision until a merchant has read and written with his new key
	Undoing        float64 `json:"seconds_undo"`     // for undoing the changes of the stolen key
	SecondsElapsed float64 `json:"seconds_elapsed"`
}

// MessageType implements cli.Message.
func (demoPlatformMessage) MessageType() string { return "demo_platform" }

// platformSize has the flags of demo --platform.
type platformSize struct {
	merchants, objects, active int
	each                       string
	bytes                      int64
}

func (z *platformSize) flags(c *cobra.Command) {
	c.Flags().IntVar(&z.merchants, "merchants", 1000, "with --platform: number of merchants")
	c.Flags().IntVar(&z.objects, "objects", 0, "with --platform: number of objects in all (default: 20 for each merchant)")
	cli.SizeFlag(c.Flags(), &z.each, "object-size", "", "with --platform: `size` of each object (default: 1KiB, or 64B above a million objects)")
	c.Flags().IntVar(&z.active, "active", 0,
		"with --platform: at most this many merchants upload, download and are robbed; the others only list (default: all, or 1000 above a million objects)")
}

// fillIn sets what the flags have left open.
func (z *platformSize) fillIn(given func(flag string) bool) {
	const manyObjects = 1_000_000 // a request for each of more would take hours
	if !given("objects") {
		z.objects = 20 * z.merchants
	}
	each := "1KiB"
	active := z.merchants
	if z.objects > manyObjects {
		each = "64B"
		active = 1000
	}
	if !given("object-size") {
		z.each = each
	}
	if !given("active") {
		z.active = active
	}
}

func (z *platformSize) check(c *cobra.Command, platform, otherDemo bool) (err error) {
	const mostMerchants, mostBytes = 1_000_000, 4 << 30 // all of it is in a temporary folder
	given := c.Flags().Changed
	z.fillIn(given)
	z.bytes, err = cli.ParseSize(z.each)
	sized := slices.ContainsFunc([]string{"merchants", "objects", "object-size", "active"}, given)
	validSize := err == nil && z.bytes >= 16 && z.bytes <= 1<<20
	switch {
	case platform && otherDemo:
		return exit.Usagef("--platform takes neither a PATH nor --s3")
	case !platform && sized:
		return exit.Usagef("--merchants, --active, --objects and --object-size are only for --platform")
	case z.merchants < 10 || z.merchants > mostMerchants || z.objects < z.merchants:
		return exit.Usagef("--merchants must be from 10 to %d, and --objects at least as many", mostMerchants)
	case z.active < 10:
		return exit.Usagef("--active must be at least 10")
	case !validSize || int64(z.objects) > mostBytes/z.bytes:
		return exit.Usagef("--object-size must be from 16B to 1MiB, and all objects together at most %s", prose.FormatSize(mostBytes))
	}
	return nil
}

// platformDay is one run of the story.
type platformDay struct {
	*story
	shops
	servers []*server
	pair    [2]*server
	rescuer *server
	alarms  <-chan string // from the trustee's route
	good    string        // the last second before the employee's work
	failed  error         // the first failure; after it, the steps do and print nothing

	oneMerchant, diff, usage, fullService, undoing time.Duration
}

func demoPlatform(ctx context.Context, a *cli.App, size platformSize) (err error) {
	dir, err := os.MkdirTemp(cli.Absolute(os.TempDir()), "holdfast-demo-")
	if err != nil {
		return fmt.Errorf("make demo folder: %w", err)
	}
	d := &platformDay{story: &story{App: a, dir: dir, began: time.Now()}, shops: newShops(size)}
	running, stop := context.WithCancel(ctx)
	defer func() {
		stop()
		for _, s := range d.servers {
			s.kill()
		}
		err = errors.Join(err, d.cleanUp())
	}()
	for _, part := range []chapter{
		{fmt.Sprintf("a platform stores the files of %d merchants; trustees have the words", size.merchants), d.open},
		{"one merchant empties his shop by mistake, and is brought back alone", d.mistake},
		{"an employee with root destroys all that he can reach", d.sabotage},
		{"the trustees recover with the words, on an empty machine", d.recover},
		{"a stolen key harms a third of the active merchants, who go on working", d.theft},
	} {
		if err := d.run(running, part.title, part.do); err != nil {
			return err
		}
	}
	total := time.Since(d.began)
	a.Report(demoPlatformMessage{
		Merchants: size.merchants, Objects: d.total(), Read: d.totalActive(),
		Diff: d.diff.Seconds(), Usage: d.usage.Seconds(), OneMerchant: d.oneMerchant.Seconds(),
		FullService: d.fullService.Seconds(), Undoing: d.undoing.Seconds(), SecondsElapsed: total.Seconds(),
	}, func() {
		a.Printf("\nevery object of %d merchants is back (%s)\n", size.merchants, prose.FormatSpan(total))
		a.Printf("the rewind of one merchant:        %s\n", prose.FormatSpan(d.oneMerchant))
		a.Printf("the diff of one merchant:          %s\n", prose.FormatSpan(d.diff))
		a.Printf("counting one merchant's objects:   %s\n", prose.FormatSpan(d.usage))
		a.Printf("from the decision to full service: %s\n", prose.FormatSpan(d.fullService))
		a.Printf("undoing the stolen key's changes:  %s\n", prose.FormatSpan(d.undoing))
	})
	return nil
}

func (d *platformDay) open(ctx context.Context) error {
	program, err := os.Executable()
	if err != nil {
		return err
	}
	network := testnet.Config{Dir: filepath.Join(d.dir, "net"), Nodes: demoS3Nodes, Network: "test-demo", Program: program, Attached: true}
	if d.network, err = testnet.Up(ctx, network); err != nil {
		return err
	}
	d.tell("%d nodes of %d operators run as processes on this machine", demoS3Nodes, demoS3Nodes)
	keys := " --keys keys.toml"
	if runtime.GOOS == "windows" { // where a link needs a privilege
		keys = ""
	}
	d.enter(ctx, office, "vault create "+demoVault+" --bootstrap net/bootstrap --kit kit.txt --code 2/4 --expiry-after 30d --long-past --no-paper --yes")
	d.tell("%s", longPastNote())
	d.tell(longPastCost)
	d.enter(ctx, gateway1, "s3 pair export pair.txt --device platform "+withWords+keys)
	d.enter(ctx, gateway2, "s3 pair join pair.txt"+keys)
	d.enter(ctx, trustee, "vault join --rights read --device trustee "+withWords)
	d.issueKeys(ctx, gateway1)
	d.attempt(func() error { return d.load(ctx, filepath.Join(d.dir, gateway1)) })
	d.pair[0] = d.serve(ctx, gateway1, "--standby", func(s serverState) bool { return s.Ready && s.Writable })
	d.pair[1] = d.serve(ctx, gateway2, "--standby", func(s serverState) bool { return s.Standby })
	d.attempt(func() error { return d.upload(ctx, d.pair[0].Listen) })
	if d.activeEvery > 1 {
		d.tell("one merchant in %d is active today; the others only list their shops", d.activeEvery)
	}
	d.tell("the bucket has %d objects of %s; each active merchant has uploaded one with his own key, and the demo has loaded the others in bulk",
		d.total(), prose.FormatSize(d.size))
	d.attempt(func() error { return d.openRoute(ctx) })
	d.enter(ctx, trustee, "s3 key add association --allow read,list:"+shopsBucket)
	d.serve(ctx, trustee, "--read-only", func(s serverState) bool { return s.Ready })
	d.attempt(func() error { return d.awaitCensus(ctx) })
	return d.failed
}

func (d *platformDay) mistake(ctx context.Context) error {
	const unlucky, neighbour = 1, 0
	before, addr := passSecond(ctx), d.pair[0].Listen
	d.attempt(func() error { return d.emptyShop(ctx, addr, unlucky) })
	d.tell("merchant %d has deleted his %s", unlucky+1, prose.Plural(d.files[unlucky], "object"))
	shop := shopsBucket + "/" + prefixOf(unlucky)
	d.diff = d.expectCount(ctx, "diff --bucket "+shop+" "+before, d.files[unlucky], func(f finding) int { return f.Deleted })
	had := d.files[neighbour]
	stop := d.keepWriting(ctx, addr, neighbour)
	d.oneMerchant = d.enter(ctx, gateway1, "bucket rewind "+shop+" --yes --to "+before)
	d.failed = errors.Join(d.failed, stop())
	d.usage = d.expectCount(ctx, "bucket du "+shop, d.files[unlucky], func(f finding) int { return f.Objects })
	d.attempt(func() error { return d.each(ctx, addr, neighbour, unlucky+1, d.compareShop) })
	d.tell("he has them back after %s; merchant %d has stored %s meanwhile, and keeps them",
		prose.FormatSpan(d.oneMerchant), neighbour+1, prose.Plural(d.files[neighbour]-had, "object"))
	return d.failed
}

// expectCount runs a command at the writer, checks a number in its last line, and returns how long it took.
func (d *platformDay) expectCount(ctx context.Context, line string, want int, count func(finding) int) time.Duration {
	began := time.Now()
	all := d.inquire(ctx, gateway1, line)
	if got := count(all[len(all)-1]); got != want && d.failed == nil {
		d.failed = fmt.Errorf("holdfast %s has counted %d objects in place of %d", line, got, want)
	}
	return d.showTime(began)
}

func (d *platformDay) sabotage(ctx context.Context) error {
	d.good = passSecond(ctx)
	d.tell("he begins just after %s, and turns off the platform's alarm", d.good)
	d.enter(ctx, gateway1, "loss accept --always --bucket "+shopsBucket)
	began := time.Now()
	d.attempt(func() error { return d.vandalize(ctx, d.pair[0].Listen) })
	d.tell("he deletes all %d objects and writes junk, in %s", d.total(), prose.FormatSpan(time.Since(began)))
	d.attempt(func() error {
		d.pair[1].kill()
		d.pair[0].kill()
		return errors.Join(testnet.RemoveAll(filepath.Join(d.dir, gateway1)), testnet.RemoveAll(filepath.Join(d.dir, gateway2)), d.wipe(ctx, "node-1"))
	})
	d.tell("he destroys both gateways' machines, and wipes the disk of one operator")
	d.attempt(func() error {
		select {
		case text := <-d.alarms:
			d.tell("the trustee's webhook gets an alarm: %s", text)
			return nil
		case <-time.After(trusteePatience):
			return errors.New("the trustee's alarm has not arrived")
		case <-ctx.Done():
			return ctx.Err()
		}
	})
	return d.failed
}

func (d *platformDay) recover(ctx context.Context) error {
	decided, stolen := time.Now(), d.parent
	d.enter(ctx, rescue, "vault join --rights gateway --device rescue "+withWords)
	d.enter(ctx, rescue, "vault device revoke platform --yes "+withWords)
	s := d.serve(ctx, rescue, "--standby --take-over "+withWords, func(s serverState) bool { return s.Ready && s.Writable })
	d.rescuer = s
	d.enter(ctx, rescue, "bucket rewind "+shopsBucket+" --yes --to "+d.good)
	d.issueKeys(ctx, rescue)
	d.attempt(func() error { return d.tryService(ctx, s.Listen, stolen) })
	d.fullService = time.Since(decided)
	d.tell("full service after %s: the new keys work, and the employee's is refused", prose.FormatSpan(d.fullService))
	d.attempt(func() error { return d.compareShops(ctx, s.Listen) })
	d.tell("each merchant has listed his shop with his new key: all %d objects have their size and ETag, and no junk is left", d.total())
	d.tell("the active merchants have read theirs: all %d objects are identical", d.totalActive())
	d.enter(ctx, rescue, "loss watch --bucket "+shopsBucket) // the vault remembers that the alarm was turned off
	return d.failed
}

// passSecond returns a whole second in which nothing was written, once it has passed.
func passSecond(ctx context.Context) string {
	quiet := time.Now().Truncate(time.Second).Add(time.Second)
	bg.Sleep(ctx, time.Until(quiet.Add(time.Second)))
	return quiet.UTC().Format(time.RFC3339)
}
