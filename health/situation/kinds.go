package situation

import (
	"holdfast/internal/remedy"
	"holdfast/vault/status"
)

// The kinds of remedies. Each status.StepKind is one too.
const (
	PlugIn        remedy.Kind = "plug_in"
	PlugInNewest  remedy.Kind = "plug_in_newest"
	CheckCable    remedy.Kind = "check_cable"
	MendDisk      remedy.Kind = "mend_disk"
	AllowUser     remedy.Kind = "allow_user"
	AllowService  remedy.Kind = "allow_service"
	UseNewPath    remedy.Kind = "use_new_path"
	RestartStore  remedy.Kind = "restart_store"
	GoToStore     remedy.Kind = "go_to_store" // the store is on another machine
	ReplaceDisk   remedy.Kind = "replace_disk"
	FinishReplace remedy.Kind = "finish_replace"
	AwaitRebuild  remedy.Kind = "await_rebuild"

	FreeDisk       remedy.Kind = "free_disk" // of other files
	MakeRoomOnDisk remedy.Kind = "make_room_on_disk"
	SeeDeletable   remedy.Kind = "see_deletable"
	AddDisk        remedy.Kind = "add_room"
	LargerDisk     remedy.Kind = "larger_disk"

	ReadDisks     remedy.Kind = "read_disks"
	ReadCopy      remedy.Kind = "read_copy"
	ReadTravelled remedy.Kind = "read_travelled" // see holdings.Lead
	StartOver     remedy.Kind = "start_over"

	BringBackOrMove remedy.Kind = "bring_back_or_move"
)

// These kinds occur only in errors and alarms, which the page shows in English.
const (
	Delete = remedy.Kind("delete")  // stored data, for room
	GiveUp = remedy.Kind("give_up") // data that cannot be read

	AllowVault = remedy.Kind("allow_vault") // an operator exempts it from the kept room
)

// KindOf returns the kind of the remedy that carries out a step in a network.
func KindOf(step status.StepKind) remedy.Kind { return remedy.Kind(step) }

// GivingUp returns the remedy that accepts a loss.
func GivingUp(text string, command remedy.Command) remedy.Remedy {
	return remedy.Remedy{Kind: GiveUp, Text: text, Command: command, Destroys: true}
}

func only(kind remedy.Kind, text string, command remedy.Command, names ...string) remedy.Plan {
	return remedy.Plan{{Kind: kind, Text: text, Command: command, Names: names}}
}
