package friendcmd

import (
	"context"
	"errors"
	"sync"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/bg"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/offsite"
	"holdfast/offsite/friend"
)

// seedMessage is printed by offsite keep --seed at its end.
type seedMessage struct {
	Name    string `json:"name"`    // of the space
	Added   int64  `json:"added"`   // objects
	Bytes   int64  `json:"bytes"`   // of the added objects
	Present int64  `json:"present"` // objects that the space had already
}

func (seedMessage) MessageType() string { return "keep_seed" }

func (k *keeping) addSeed(ctx context.Context, s friend.Space) error {
	var count friend.Seeding
	stop := k.showSeeding(ctx, &count)
	err := k.home.Seed(ctx, s, cli.Absolute(k.seed), &count)
	stop()
	if errors.Is(err, offsite.ErrNoCopy) {
		return exit.WithRemedy(err, exit.Usage,
			remedy.Stepf("give the folder that has ledger and shards in it; the owner makes it with %v", remedy.Command{"offsite", "add", "FOLDER"}))
	}
	if err != nil {
		return err
	}
	m := seedMessage{s.Label(), count.Added.Load(), count.Bytes.Load(), count.Present.Load()}
	k.Report(m, func() {
		k.Printf("Added and locked %s in %s.\n", prose.FormatSize(m.Bytes), prose.Plural(int(m.Added), "object"))
		k.Say("the disk can go back; the owner's next run compares the copy, and sends only what it lacks")
	})
	return nil
}

func (k *keeping) showSeeding(ctx context.Context, count *friend.Seeding) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	loop := bg.NewLoop("show the progress", time.Minute, func(context.Context) error {
		k.Say("%s added so far", prose.FormatSize(count.Bytes.Load()))
		return nil
	})
	var running sync.WaitGroup
	running.Go(func() { _ = loop.Run(ctx) }) // it ends only with ctx
	return func() { cancel(); running.Wait() }
}
