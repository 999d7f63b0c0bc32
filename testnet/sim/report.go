package sim

import (
	"fmt"
	"math"
	"time"
)

// Report is what a simulation comes to. All of it depends on the configuration alone.
type Report struct {
	Config   Config // completed
	Vaults   int    // the network is divided into
	Played   int    // histories of a vault, shocks and all, of Years each
	Segments int    // of all of them

	// What was seen in those histories. Segments that are lost together are not
	// independent of each other; vaults are, but for what hits all.
	Lost       int      // segments
	VaultsHurt int      // vaults that lost any
	VaultLoss  Interval // chance that a vault loses any of its segments in all these years
	Worst      int      // lowest margin: shards that a segment had beyond k; below 0 if one was lost
	Traffic    Interval // bytes read and written for repair, a node and day
	Rebuilt    int      // shards
	Needless   int      // of these, of holders that came back
	Unreadable Interval // share of the time that a segment cannot be read, though not lost

	// What is too rare to be seen: chances of one year, of one segment.
	Causes []Cause
	Annual Interval // of all causes together

	// The closed formula for the last of the causes.
	Formula       float64
	FormulaRepair time.Duration // what it takes for the time of a repair
	Away          float64       // share of time that a segment cannot be read, by the binomial formula
}

// Cause is a class of years.
type Cause struct {
	Name   string
	Chance float64   // that a year is one
	Loss   Interval  // chance that a segment is lost in such a year
	Steps  []float64 // probability that a segment lacks at least 0, 1, 2, ... shards at some time in such a year
}

// Part is what a cause adds to the chance that a segment is lost in a year.
func (c Cause) Part() Interval { return c.Loss.scale(c.Chance) }

// observe adds up histories of whole networks, one after another.
func (r *Report) observe(c *Config, all []history) {
	worst := 0
	var traffic, dark []float64 // of vaults
	for _, h := range all {
		r.Lost += h.lost
		r.Rebuilt += h.rebuilt
		r.Needless += h.needless
		worst = max(worst, h.worst)
		if h.lost > 0 {
			r.VaultsHurt++
		}
		traffic = append(traffic, h.traffic/float64(h.nodes)/(h.years*365))
		dark = append(dark, h.dark/(h.years*float64(c.Segments)))
	}
	r.Played, r.Segments = len(all), len(all)*c.Segments
	r.VaultLoss = Share(r.VaultsHurt, len(all))
	r.Worst = c.Code.N - c.Code.K - worst
	r.Traffic, r.Unreadable = Mean(traffic), Mean(dark)
}

// Nines says for people how many nines the opposite of a chance has, and what is known
// of that: no more than an interval supports, and never more than twelve.
func (i Interval) Nines() string {
	const most = 12
	least := Nines(i.High)
	switch {
	case least >= most:
		return "12 or more"
	case i.Method == Beyond || i.Method == Exact && i.Low == 0 || i.Estimate <= 0:
		return fmt.Sprintf("at least %.1f", max(0, least))
	case i.Method == Closed:
		return fmt.Sprintf("about %.1f", least)
	case i.Low <= 0:
		return fmt.Sprintf("about %.1f, at least %.1f", Nines(i.Estimate), max(0, least))
	}
	return fmt.Sprintf("%.1f (%.1f to %.1f)", Nines(i.Estimate), max(0, least), Nines(i.Low))
}

// sum adds the parts of independent causes up. Ranges add up as those of independent
// values do; bounds add up as they are.
func sum(causes []Cause) Interval {
	if len(causes) == 1 {
		return causes[0].Part()
	}
	out := Interval{Method: Spread}
	low, high, bounds := 0.0, 0.0, 0.0
	for _, c := range causes {
		p := c.Part()
		out.Estimate += p.Estimate
		if p.Method == Beyond {
			bounds += p.High
			low += p.Estimate * p.Estimate
			continue
		}
		low += (p.Estimate - p.Low) * (p.Estimate - p.Low)
		high += (p.High - p.Estimate) * (p.High - p.Estimate)
	}
	out.Low = max(0, out.Estimate-math.Sqrt(low))
	out.High = min(1, out.Estimate+math.Sqrt(high)+bounds)
	if out.Estimate == 0 || bounds > out.Estimate {
		out.Method = Beyond
	}
	return out
}
