//go:build slow && unix

package ageing

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"runtime"
	"runtime/debug"
	"runtime/pprof"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
)

var (
	ageDays    = flag.String("ageing-days", "120,1200", "the ages at which BenchmarkAgeing measures, in days")
	expiryDays = flag.Int("ageing-expiry", 90, "the vault's --expiry-after, in days")
	rounds     = flag.Int("ageing-rounds", 3, "how many hours are measured at each age")
	keptIn     = flag.String("ageing-dir", "", "keep the aged vaults in this folder, and continue those that are there")
)

const (
	idleName     = "catch-up"
	catchUpEvery = 15 * time.Minute // in which each node catches up once
)

// BenchmarkAgeing reports, for each age and command, the median CPU time of client and nodes together, the
// bytes, and both as multiples of the first age's. A CPU profile has the client's share under the label "command".
func BenchmarkAgeing(b *testing.B) {
	var lives []life
	for text := range strings.SplitSeq(*ageDays, ",") {
		lives = append(lives, life{every: time.Hour, expiry: *expiryDays * 24, age: must(strconv.Atoi(text)) * 24})
	}
	usual := debug.SetGCPercent(400) // ageing is not measured
	worlds := aged(b, cmp.Or(*keptIn, b.TempDir()), lives...)
	debug.SetGCPercent(usual)
	var young map[string]cost
	for _, w := range worlds {
		b.Run(fmt.Sprintf("day=%d", w.age/24), func(b *testing.B) {
			w.t = b
			w.start()
			defer w.stop()
			costs := w.measure()
			for name, c := range costs {
				b.ReportMetric(c.cpu.Seconds()*1000, name+"-CPU-ms")
				b.ReportMetric(float64(c.bytes)/1000, name+"-kB")
				if young != nil {
					b.ReportMetric(float64(c.cpu)/float64(young[name].cpu), name+"-CPU-growth")
					b.ReportMetric(float64(c.bytes)/float64(young[name].bytes), name+"-kB-growth")
				}
			}
			if young == nil {
				young = costs
			}
		})
	}
}

type cost struct {
	cpu   time.Duration
	bytes int64
}

// measure runs the commands of some hours, each while the nodes have nothing else to do.
func (w *world) measure() map[string]cost {
	// Members read each other's lists once, in several runs that follow each other within seconds.
	for tries := 0; tries < 100 && w.pass(10*time.Second).cpu > 100*time.Millisecond; tries++ {
	}
	w.warmUp()
	samples := map[string][]cost{}
	for range *rounds {
		for _, c := range commands() {
			waitForQuiet()
			runtime.GC()
			before, bytes := cpuUsed(), int64(0)
			pprof.Do(w.t.Context(), pprof.Labels("command", c.name), func(context.Context) { bytes = w.run(c) })
			samples[c.name] = append(samples[c.name], cost{cpuUsed() - before, bytes})
		}
		w.pass(catchUpEvery) // members learn what the hour has changed
		w.pass(catchUpEvery) // one that has learned something has a new summary, and is asked once more
		samples[idleName] = append(samples[idleName], w.pass(catchUpEvery))
		w.nextStep()
	}
	medians := map[string]cost{}
	for name, all := range samples {
		slices.SortFunc(all, func(a, b cost) int { return cmp.Compare(a.cpu, b.cpu) })
		cpu := all[len(all)/2].cpu
		slices.SortFunc(all, func(a, b cost) int { return cmp.Compare(a.bytes, b.bytes) })
		medians[name] = cost{cpu, all[len(all)/2].bytes}
	}
	return medians
}

// pass moves the clocks on, and returns what all four nodes spend because of that.
func (w *world) pass(d time.Duration) cost {
	runtime.GC()
	cpu, bytes := cpuUsed(), w.net.Written()
	w.ahead.Add(int64(d))
	waitForQuiet()
	return cost{cpuUsed() - cpu, w.net.Written() - bytes}
}

// waitForQuiet returns when the process has been nearly idle for longer than the nodes' loops take to look at the
// clock, or after half a minute.
func waitForQuiet() {
	const step, window, idle = 100 * time.Millisecond, 12, 30 * time.Millisecond
	tick := time.NewTicker(step)
	defer tick.Stop()
	for used := []time.Duration{cpuUsed()}; len(used) < 300; {
		<-tick.C
		used = append(used, cpuUsed())
		if last := len(used) - 1; last >= window && used[last]-used[last-window] < idle {
			return
		}
	}
}

func cpuUsed() time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u) // it cannot fail with these arguments
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
