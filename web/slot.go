package web

import (
	"context"
	"net/http"
	"sync"
	"time"
)

const (
	patience  = 400 * time.Millisecond // how long a page waits for a first answer
	freshFor  = 5 * time.Second        // a page that is opened or reloaded asks again for anything older
	workLimit = 30 * time.Minute       // for any question
)

// answer is what is known of a question now.
type answer[T any] struct {
	Value    T         // the last good one
	Have     bool      // there is one
	At       time.Time // when the work on that one began
	Err      error
	Busy     bool
	Outdated bool // an action has ended since the work on it began
}

// current returns the answer without a value from before an action.
func (a answer[T]) current() answer[T] {
	if a.Outdated {
		return answer[T]{Busy: true, Outdated: true}
	}
	return a
}

// isCurrent reports whether the value is recent, and no work has failed since.
func (a answer[T]) isCurrent(now time.Time) bool {
	age := now.Sub(a.At)
	isRecent := age >= 0 && age < currentFor
	return a.Have && a.Err == nil && isRecent
}

// question is slow work whose answer a page shows.
type question[T any] struct {
	key   string        // another key drops the answer, and stops the work on it
	every time.Duration // how long an answer or a failure stands before it is asked again
	work  func(context.Context) (T, error)
}

// slot answers one question at a time in the background, so that no page waits for the network.
// It works only when it is asked: a closed or hidden page costs nothing.
type slot[T any] struct {
	mu      sync.Mutex
	key     string
	known   answer[T]
	ended   time.Time
	expired bool
	wanted  bool          // a person has opened a page since the last answer
	done    chan struct{} // of the newest work
	stop    context.CancelFunc
}

// ask starts the work if it is due, and returns what is known. Without a current answer it waits at most wait.
func (l *slot[T]) ask(s *Server, q question[T], wait time.Duration) answer[T] {
	l.mu.Lock()
	if q.key != l.key {
		if l.stop != nil {
			l.stop()
		}
		l.key, l.known, l.expired = q.key, answer[T]{}, true
	}
	age := s.now().Sub(l.ended)
	if l.wanted {
		q.every = min(q.every, freshFor)
	}
	l.wanted = false
	due := l.expired || age >= q.every || age < 0
	if due && !l.known.Busy {
		l.start(s, q)
	}
	known, done := l.known, l.done
	l.mu.Unlock()
	answered := known.Have || known.Err != nil
	current := answered && !known.Outdated
	if current || wait == 0 {
		return known
	}
	select {
	case <-done:
	case <-time.After(wait):
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.key != q.key { // another tab has asked meanwhile
		return known
	}
	return l.known
}

// start is called under the lock.
func (l *slot[T]) start(s *Server, q question[T]) {
	ctx, stop := context.WithTimeout(context.Background(), workLimit)
	done := make(chan struct{})
	l.done, l.stop, l.expired = done, stop, false
	l.known.Busy = s.work.Go("question", func(serving context.Context) error {
		defer close(done)
		defer stop()
		defer context.AfterFunc(serving, stop)()
		begun := s.now()
		value, err := q.work(ctx)
		l.mu.Lock()
		defer l.mu.Unlock()
		if l.done != done {
			return nil
		}
		l.known.Outdated = l.expired
		if l.ended, l.known.Err, l.known.Busy = s.now(), err, false; err == nil {
			l.known.Value, l.known.Have, l.known.At = value, true, begun
		}
		return nil
	})
}

// expire makes the next ask work again, also if work is running now.
func (l *slot[T]) expire() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.expired = true
	l.known.Outdated = true
}

// renewFor makes the next ask work again if a person has just opened the page, and the answer is not fresh.
func (l *slot[T]) renewFor(r *http.Request) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.wanted = l.wanted || r.Header.Get("Sec-Fetch-Mode") == "navigate"
}

func (l *slot[T]) peek() answer[T] {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.known
}
