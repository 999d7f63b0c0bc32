package progress

import (
	"time"

	"holdfast/app/messages"
)

func (p *Bar) emit() {
	if m := p.status(); p.extend == nil {
		p.App.Emit(m)
	} else {
		p.App.Emit(p.extend(m))
	}
}

func (p *Bar) status() messages.Status {
	first := p.stages[0]
	m := messages.Status{Stage: first.Name, SecondsElapsed: int64(time.Since(p.start).Seconds()), BytesDone: first.Done(), TotalBytes: first.Total()}
	if m.TotalBytes > 0 {
		part := min(1, float64(m.BytesDone)/float64(m.TotalBytes))
		m.PercentDone = &part
	}
	if len(p.stages) > 1 {
		placed := p.stages[1].Done()
		m.BytesPlaced = &placed
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	all := p.figures()
	m.Waiting = p.silence(all)
	if p.line != nil {
		m.Hanging = p.line.Hanging()
	}
	if f := all[0]; f.rate > 0 && f.done < f.total {
		left := (f.total - f.done) / f.rate
		m.SecondsRemaining = &left
	}
	return m
}
