package web

import (
	"context"
	"path/filepath"
	"slices"

	"holdfast/app/messages"
	"holdfast/p2p/friendrpc"
)

func friendForm(*order) form {
	return form{Fields: []input{
		ask(inputText, "name", "friend_name"), ask(inputText, "folder", "friend_folder"), ask(inputNumber, "offer", "friend_offer").preset("500"),
		ask(inputText, "host-name", "host_name").optional(),
		ask(inputText, "announce", "friend_announce").optional().folded(), ask(inputText, "listen", "friend_listen").optional().folded(),
	}}
}

func friendsFolder(o *order) string { return typedPlace(o.get("folder")) }

func previewFriendsCopy(_ context.Context, o *order) (report, error) {
	if !filepath.IsAbs(friendsFolder(o)) {
		return refuseField("friend_folder", say("restore_relative"))
	}
	plan := concern{Tone: still, Text: say("friend_plan", "name", o.get("name"), "offer", o.get("offer"), "folder", friendsFolder(o))}
	return report{concern: plan, Points: []phrase{say("friend_service"), say("friend_no_login")}}, nil
}

func keepFriendsCopy(_ context.Context, o *order) (report, error) {
	flags := o.flags("name", "host-name", "announce", "listen")
	return o.runKeep(slices.Concat([]string{"--offer=" + o.get("offer") + "GB"}, flags, []string{"--", friendsFolder(o)}))
}

func newLineForm(o *order) form {
	if o.get("name") == "" {
		return obstacle(say("kept_choose"))
	}
	return form{Fields: []input{{Kind: inputCheck, Name: "sure", Label: say("friend_line_sure", "name", o.get("name"))}}}
}

func makeNewLine(_ context.Context, o *order) (report, error) {
	return o.runKeep(append(o.flags("name"), "--new-line"))
}

// runKeep runs holdfast offsite keep, and shows its line. An offer for a space that has a line gives no other.
func (o *order) runKeep(args []string) (report, error) {
	defer o.kept.expire()
	heard, err := o.run(append([]string{"offsite", "keep"}, args...)...)
	if err != nil {
		return o.failed(heard, err)
	}
	name := o.get("name")
	r := report{concern: concern{Tone: sound, Text: say("friend_offer_changed", "name", name), Buttons: []link{o.button("keep-line", "name", name)}}}
	if m := decoded[messages.KeepLine](heard); m != nil {
		r.concern = concern{Tone: sound, Text: say("shop_send", "name", name), Next: say("friend_send_next", "span", friendrpc.LineLife)}
		r.Lines = []copyLine{{say("friend_line", "name", name), m.Line}}
		if m.Limit != "" && len(m.Addresses) > 0 {
			r.Points = []phrase{say("friend_limit_"+string(m.Limit), "address", m.Addresses[0])}
		}
	}
	return r, nil
}
