package ui

import (
	"holdfast/internal/vault/situation"
)

// inOwnWords gives a lone owner the sentences about his folders, in place of those about operators and his connection.
func inOwnWords(c concern, store situation.Store) concern {
	if store.Elsewhere {
		return onSecondMachine(c)
	}
	if !store.Alone {
		return c
	}
	switch c.Text.Key {
	case "verdict_checking":
		c.Text = say("own_checking")
	case "lost_votes":
		c.Text = say("own_lost_votes")
	case "verdict_safe_bare":
		c.Text = say("own_safe_bare")
	}
	switch c.Next.Key {
	case "next_unreachable", "next_refused", "next_bring_back", "next_replace", "next_retry", "next_unseen", "next_plug_in", "next_ask_operators":
		c.Next, c.Buttons = nextForFolders(store), nil
	case "next_more_space":
		c.Next = orLargerDisks(say("own_more_space"), store.Cramped())
	case "space_next":
		c.Next = orLargerDisks(c.Next, store.Cramped())
	case "next_wait":
		if c.Next = say("own_wait"); store.HasFault() {
			c.Next = nextForFolders(store)
		}
	case "next_renew_votes":
		c.Next = say("own_renew")
	case "next_checking":
		c.Next.Key = "own_next_checking"
	}
	return c
}

// onSecondMachine sends a lone owner to the machine that has his store, since he has no operators to ask.
func onSecondMachine(c concern) concern {
	switch c.Next.Key {
	case "next_more_space", "next_make_room", "next_ask_operators":
		c.Next, c.Buttons = say("own_elsewhere"), nil
	}
	return c
}

// orLargerDisks replaces the advice to add a disk, if that would give no room.
func orLargerDisks(addDisk phrase, cramped []string) phrase {
	if len(cramped) == 0 {
		return addDisk
	}
	return say("own_larger_disks", "folders", cramped)
}

// nextForFolders is situation.Store.Next in the page's languages.
func nextForFolders(store situation.Store) phrase {
	faulty := store.Faulty()
	if len(faulty) == 0 {
		return say("own_silent")
	}
	folders := situation.Store{Folders: faulty}.Paths()
	switch {
	case len(store.Moved()) > 0:
		return say("own_moved", "folders", situation.Store{Folders: store.Moved()}.Paths(), "command", store.WayOut()[0])
	case faulty[0].Fault == situation.Denied:
		return say("own_denied", "folders", folders)
	case faulty[0].Fault == situation.Hidden:
		return say("own_hidden", "folders", folders)
	case faulty[0].Fault == situation.Failing, faulty[0].Fault == situation.Hung, !store.Readable() && store.Salvageable() != nil:
		return say("own_failing", "folders", folders)
	case !store.Readable():
		return say("own_start_over", "folders", folders, "command", store.WayOut()[0])
	}
	return say("next_plug_in", "folders", folders)
}
