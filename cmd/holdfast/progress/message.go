package progress

import "time"

// StatusMessage is printed by commands that move data, four times a second unless --quiet is given.
type StatusMessage struct {
	Stage            string   `json:"stage"` // what bytes_done counts: read, place or fetch
	SecondsElapsed   int64    `json:"seconds_elapsed"`
	SecondsRemaining *int64   `json:"seconds_remaining,omitempty"`
	BytesDone        int64    `json:"bytes_done"`
	TotalBytes       int64    `json:"total_bytes"`            // 0 while it is not known
	PercentDone      *float64 `json:"percent_done,omitempty"` // from 0 to 1
	BytesPlaced      *int64   `json:"bytes_placed,omitempty"` // of shards that nodes have acknowledged
	Waiting          string   `json:"waiting,omitempty"`      // why nothing moves
	Hanging          []string `json:"hanging,omitempty"`      // operators that have stopped answering
}

// MessageType implements cli.Message.
func (StatusMessage) MessageType() string { return "status" }

func (p *Bar) emit() {
	if m := p.status(); p.extend == nil {
		p.App.Emit(m)
	} else {
		p.App.Emit(p.extend(m))
	}
}

func (p *Bar) status() StatusMessage {
	first := p.stages[0]
	m := StatusMessage{Stage: first.Name, SecondsElapsed: int64(time.Since(p.start).Seconds()), BytesDone: first.Done(), TotalBytes: first.Total()}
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
