package web

import (
	"path/filepath"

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
	switch p := f.Places; {
	case f.OnlyHere.Nodes, p != nil && p.NeedsMachine && !p.CopySurvives:
		return mark{partly, say("mark_one_machine")}
	case health.Has(f.Concerns, health.KitHere), p != nil && p.NeedsKitCopy:
		return mark{partly, say("mark_needs_kit")}
	case p == nil:
	case p.NeedsMachine && !p.CopyLacksSince.IsZero():
		return mark{partly, say("mark_copy_behind")}
	case p.NeedsMachine:
		return mark{good, say("mark_copied")}
	}
	return mark{good, say("mark_safe")}
}

func storeMachine(p *status.Places) phrase {
	if p.Here {
		return say("machine_this")
	}
	return say("machine_store")
}

// placeRowsOf words the notes of a vault that could survive more, or is on its way there.
func (s *Server) placeRowsOf(v *vaultState, f overview.Facts, c overview.Concern) []concern {
	row := concern{Tone: still}
	switch {
	case c.Kind == health.KitHere:
		row = kitRow(v, f)
	case c.Kind == health.KitLacksPlace && health.Has(f.Concerns, health.KitHere):
		return []concern{} // kitRow says it
	case c.Kind == health.KitLacksPlace:
		row = paperRow(c.Key, f.Copies)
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
	case c.Kind == health.GrowthWaits:
		row.Text, row.Next = say("growth_waits"), say("growth_waits_next")
		row.Buttons = []link{v.button("add-guardian"), v.button("move")}
	case c.Kind == health.SeatMoving:
		row.Text, row.Next = say("seat_moving", "names", f.Handover.Moving), say("seat_moving_next")
	case c.Kind == health.SeatSpare && len(f.Handover.Spare) > 0:
		row.Text, row.Next = say("seat_spare", "names", f.Handover.Spare), say("seat_spare_next", "name", f.Handover.Spare[0])
	case c.Kind == health.OldVault:
		row.Text, row.Next = say("old_vault", "name", c.Key), say("old_vault_next", "name", c.Key)
	case c.Kind == health.MoveUnfinished:
		row.Text, row.Next, row.Buttons = say("move_unfinished"), say("move_unfinished_next"), []link{v.button("move")}
	case c.Kind == health.MovedOut:
		row.Text, row.Next = say("moved_out"), say("moved_out_next", "name", filepath.Base(c.Key))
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
		r.Points = []phrase{say("seat_moving_next"), say("handover_kit")}
		for _, address := range m.Addresses {
			r.Lines = append(r.Lines, copyLine{Text: "bootstrap: " + address})
		}
	}
	return r
}
