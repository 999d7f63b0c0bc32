package web

import (
	"cmp"
	"context"

	"holdfast/app/messages"
)

func bucketActions() []action {
	return []action{
		{Name: "start-gateway", Tab: "buckets", Form: startGatewayForm, Do: startGateway},
		{Name: "make-bucket", Tab: "buckets", Form: makeBucketForm, Do: makeBucket},
		{Name: "add-key", Tab: "buckets", Form: addKeyForm, Do: addKey},
		{Name: "remove-key", Tab: "buckets", Form: removeKeyForm, Do: removeKey},
		{Name: "rewind", Tab: "buckets", Form: rewindForm, Preview: previewRewind, Do: rewind},
		{Name: "undo-changes", Tab: "buckets", Form: undoChangesForm, Preview: previewUndoChanges, Do: undoChanges},
	}
}

func addKeyForm(o *order) form {
	if missing := o.noGateway(o.Vault); missing.Tone != "" {
		return form{Obstacle: missing}
	}
	level := input{Kind: inputOne, Name: "level", Label: say("key_level")}
	for _, l := range keyLevels() {
		key := "key_" + l.name
		level.Options = append(level.Options, option{l.actions.String(), say(key), say(key + "_about"), l.name == "write"})
	}
	return form{Fields: []input{ask(inputText, "name", "key_name"), ask(inputText, "bucket", "key_bucket").optional(), level}}
}

func keyLines(k *messages.KeyAdded) []copyLine {
	return []copyLine{
		{say("key_id"), k.ID}, {say("key_secret"), k.Secret}, {say("key_endpoint"), k.Endpoint}, {say("key_region"), k.Region},
	}
}

func addKey(_ context.Context, o *order) (report, error) {
	heard, err := o.run("s3", "key", "add", "--allow="+o.get("level")+":"+cmp.Or(o.get("bucket"), "*"), "--", o.get("name"))
	k := decoded[messages.KeyAdded](heard)
	if k == nil {
		return o.failed(heard, err)
	}
	return report{
		concern: concern{Tone: sound, Text: say("key_added", "name", o.get("name")), Next: say("key_added_next")},
		Lines:   keyLines(k),
	}, nil
}

func removeKeyForm(o *order) form {
	all, _ := o.keysOf(o.Vault) // the tab says why
	if len(all) == 0 {
		return obstacle(say("keys_none"))
	}
	which := input{Kind: inputOne, Name: "id", Label: say("keys")}
	for _, k := range all {
		which.Options = append(which.Options, option{Value: k.ID, Label: say("as_is", "text", k.Name), About: say("as_is", "text", k.ID)})
	}
	return form{Fields: []input{which}}
}

func removeKey(_ context.Context, o *order) (report, error) {
	return o.runFor(concern{Text: say("key_removed"), Next: say("key_removed_id", "id", o.get("id"))}, "s3", "key", "remove", "--", o.get("id"))
}
