package main

import (
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"holdfast/node/settings"
	"holdfast/p2p"
)

// lineRate is a flag for what a command may send or receive in a second.
type lineRate int64

// Type is what help calls the value.
func (r *lineRate) Type() string { return "rate" }

func (r lineRate) String() string {
	if r == 0 {
		return ""
	}
	return formatSize(int64(r)) + "/s"
}

// Set reads what was typed, as node.toml has it.
func (r *lineRate) Set(text string) error {
	var rate settings.Rate
	if err := rate.UnmarshalText([]byte(text)); err != nil {
		return err
	}
	if rate != 0 && rate < p2p.LeastRate {
		return fmt.Errorf("%q is too low: at least %s/s, or 0 for no limit", text, formatSize(p2p.LeastRate))
	}
	*r = lineRate(rate)
	return nil
}

// lineFlags lets a command leave some of the line to others.
func (a *app) lineFlags(c *cobra.Command) {
	c.Flags().Var(resticRate{&a.up, a}, "limit-upload", "upload limit per second, such as 2MB or 10Mbit (default: no limit)")
	c.Flags().Var(resticRate{&a.down, a}, "limit-download", "download limit per second, such as 2MB or 10Mbit (default: no limit)")
}

// theLine is what a session knows of this machine's way to the nodes.
type theLine interface {
	Received() int64     // bytes from nodes
	Away() time.Duration // since when the session waits for the network; 0 if it does not
	Hanging() []string   // operators whose nodes were asked for bytes and send nothing
}

// over tells the progress which line the work goes over, and who was said to hang before.
func (p *progress) over(l theLine, hang ...string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.line, p.hang = l, hang
}

// away says that the network is out of reach; nothing if it is not.
func (p *progress) away() string {
	if p.line == nil || p.line.Away() == 0 {
		return ""
	}
	return fmt.Sprintf("no node can be reached for %s; waiting for the network to come back", formatSpan(p.line.Away().Truncate(time.Second)))
}

// placing is the progress shown for rows on their way to holders. A slow line takes minutes for one
// row, so bytes count when they are sent; only acknowledgements complete the last percent.
func placing(acknowledged, sent, total int64) int64 {
	return max(acknowledged, min(sent, total-total/100))
}

// hangEvery is how often it is looked for nodes that hang.
const hangEvery = time.Second

// tellHanging names nodes that hang, once each.
func (p *progress) tellHanging() {
	p.mu.Lock()
	var news []string
	if p.line != nil {
		for _, name := range p.line.Hanging() {
			if !slices.Contains(p.hang, name) {
				news = append(news, name)
			}
		}
	}
	p.hang = append(p.hang, news...)
	p.mu.Unlock()
	if len(news) > 0 {
		p.note("%s", hangs(news))
	}
}

// hangs says who does not answer.
func hangs(names []string) string {
	if len(names) == 1 {
		return names[0] + " does not answer; going on with the others"
	}
	return some(names) + " do not answer; going on with the others"
}

// heard reports whether bytes came from nodes lately: on a small line a row is long on its way.
func (p *progress) heard() bool {
	return p.line != nil && p.heardOf.read(time.Now(), p.line.Received(), 0).still < silentAfter
}
