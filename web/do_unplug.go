package web

import "context"

func stopStore(_ context.Context, o *order) (report, error) {
	o.store.letGo()
	r, err := o.runFor(concern{Text: say("unplug_done"), Next: nextAfterStop()}, "store", "stop")
	if r.Tone == bad {
		o.store.hold()
	}
	return r, err
}

func nextAfterStop() phrase { return say("store_rests_next", "button", say("check_again")) }
