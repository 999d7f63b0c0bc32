package web

import (
	"holdfast/app/messages"
	"holdfast/health"
	"holdfast/store/seats"
	"holdfast/vault/status"
	"holdfast/web/overview"
)

// coverText says what a vault with a store survives, in disks and machines.
func coverText(p *status.Places) phrase {
	cover := say("cover_"+string(p.Cover), "machine", storeMachine(p), "n", p.MachinesMayFail)
	switch {
	case !p.NeedsMachine:
	case p.CopySurvives && p.CopyLacksSince.IsZero():
		return say("cover_copied", "cover", cover)
	case p.CopySurvives:
		return say("cover_copy_lacks", "cover", cover, "time", p.CopyLacksSince)
	case p.CopiesUnseen && !p.Here:
		cover = say("cover_copies_unseen", "cover", cover)
	}
	if len(p.Unsure) > 0 {
		cover = say("cover_unsure", "cover", cover, "names", p.Unsure)
	}
	if p.NeedsKitCopy && p.DisksMayFail > 0 {
		return say("cover_needs_kit", "cover", cover)
	}
	return cover
}

// coverMark sums up data that is sound. It is green only if all of it could be recovered after the loss of this machine.
func coverMark(f overview.Facts) mark {
	safety := health.SafetyOf(f.OnlyHere, f.Places)
	if safety.SurvivesMachine() {
		return mark{sound, say("mark_" + string(safety))}
	}
	return mark{partly, say("mark_" + string(safety))}
}

func storeMachine(p *status.Places) phrase {
	if p.Here {
		return say("machine_this")
	}
	return say("machine_store")
}

// placeRowsOf words the notes of a vault that depends on this machine; nil for any other concern.
func (s *Server) placeRowsOf(v *vaultState, f overview.Facts, c overview.Concern) []concern {
	row := concern{Tone: still}
	switch {
	case c.Kind == health.KitHere:
		row = kitRow(v, f)
	case c.Kind == health.KitLacksPlace && health.Has(f.Concerns, health.KitHere):
		return []concern{} // kitRow says it
	case c.Kind == health.KitLacksPlace:
		row = paperRow(f)
	case c.Kind == health.OneMachine && f.OnlyHere.Nodes:
		row.Text, row.Next, row.Buttons = say("all_nodes_here"), say("next_copy"), []link{v.button("offsite")}
	case c.Kind == health.OneMachine && f.Places != nil:
		row.Text, row.Next = say("one_machine", "machine", storeMachine(f.Places)), say("next_copy")
		if f.Places.Here && len(f.Places.Disks) == 1 {
			row.Next = say("next_add_disk")
		}
		if f.Places.Here {
			row.Buttons = []link{v.button("offsite"), {URL: s.doURL("invite"), Text: say("invite_machine")}}
		}
	default:
		return nil
	}
	return []concern{row}
}

func (s *Server) hasStore() bool {
	_, err := seats.Load(s.cfg.Home.Dir)
	return err == nil
}

// withHandover adds the addresses that the kit needs after a seat has gone to another operator.
func withHandover(r report, heard transcript) report {
	if m := decoded[messages.Handover](heard); m != nil {
		r.Points = []phrase{say("concern_seat_moving_next"), say("handover_kit")}
		for _, address := range m.Addresses {
			r.Lines = append(r.Lines, copyLine{Text: "bootstrap: " + address})
		}
	}
	return r
}
