package progress

import (
	"slices"
	"time"

	"holdfast/internal/prose"
)

// TheLine is what a session knows of this machine's way to the nodes.
type TheLine interface {
	Received() int64     // bytes from nodes
	Away() time.Duration // since when the session waits for the network; 0 if it does not
	Hanging() []string   // operators whose nodes were asked for bytes and send nothing
}

// Over tells the progress which line the work goes over, and who was said to hang before.
func (p *Bar) Over(l TheLine, hang ...string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.line, p.hang = l, hang
}

// away says that the network is out of reach; nothing if it is not.
func (p *Bar) away() string {
	if p.line == nil || p.line.Away() == 0 {
		return ""
	}
	span := prose.FormatSpan(p.line.Away().Truncate(time.Second))
	return p.App.Terms("no node can be reached for "+span+"; waiting up to a day for the network to come back", "the store has not answered for "+span+"; waiting")
}

// Placing is the progress shown for rows on their way to holders. A slow line takes minutes for one
// row, so bytes count when they are sent; only acknowledgements complete the last percent.
func Placing(acknowledged, sent, total int64) int64 {
	return max(acknowledged, min(sent, total-total/100))
}

// hangEvery is how often it is looked for nodes that hang.
const hangEvery = time.Second

// tellHanging names nodes that hang, once each.
func (p *Bar) tellHanging() {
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
		p.Note("%s", p.App.Terms(Hangs(news), partHangs))
	}
}

// partHangs is Hangs for the owner of a store.
const partHangs = "a part of the store does not answer; going on with the rest"

// Hangs says who does not answer.
func Hangs(names []string) string {
	if len(names) == 1 {
		return names[0] + " does not answer; going on with the others"
	}
	return prose.Some(names) + " do not answer; going on with the others"
}

// heard reports whether bytes came from nodes lately: on a small line a row is long on its way.
func (p *Bar) heard() bool {
	return p.line != nil && p.heardOf.read(time.Now(), p.line.Received(), 0).still < silentAfter
}
