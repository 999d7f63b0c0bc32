package healthtest

import (
	"holdfast/health"
	"holdfast/internal/ident"
	"holdfast/internal/system/diskspace"
	"holdfast/store/seats"
	"holdfast/vault/holders"
	"holdfast/vault/oldvault"
	"holdfast/vault/status"
)

// behind gives a vault an old one, of which a look has shown something.
func behind(s oldvault.Sight) func(*health.Facts) {
	return func(f *health.Facts) {
		f.Behind = []health.Behind{{Left: oldvault.Left{Name: "shop-old", Vault: f.Vault}, Sight: s, Asked: true}}
	}
}

// ofStore returns the concerns of a vault that one person has begun.
func ofStore() []Flaw {
	return []Flaw{
		{health.KitHere, "holdfast vault paper", func(f *health.Facts) { f.KitHere = true }},
		{health.KitWithText, "/home/logins.csv is not backed up", func(f *health.Facts) { f.Unsaved = []string{"/home/logins.csv"} }},
		{health.KitLacksPlace, "lacks /mnt/b", func(f *health.Facts) { f.NotOnPaper = []string{"/mnt/b"} }},
		{health.SeatMoving, "moving away from seat-4", func(f *health.Facts) { f.Handover.Moving = []string{"seat-4"} }},
		{health.SeatSpare, "no longer needs seat-3", func(f *health.Facts) { f.Handover.Spare = []string{"seat-3"} }},
		{health.OldVault, "status --vault shop-old", func(f *health.Facts) { f.Moves.Old = []string{"shop-old"} }},
		{health.OldVaultEviction, "notice of evicting the old vault shop-old", behind(oldvault.Sight{
			Evictions: []holders.End{{Kind: holders.EndEviction, Name: "op-2", At: Now().AddDate(0, 0, 60)}},
		})},
		{health.OldVaultMargin, "has lost margin since the move", behind(oldvault.Sight{Silent: []string{"op-2"}, Answers: 2, DataGoneAfter: 1, Before: 2})},
		{health.MoveUnfinished, "a recovery needs both kits", func(f *health.Facts) { f.Moves.Filling = "shop-new" }},
		{health.MovedOut, "a move has replaced this vault", func(f *health.Facts) { f.Moves.Folder, f.Moves.Spare = "/home/vaults/shop-old", true }},
		{health.RoomLow, "limited by bakery", func(f *health.Facts) {
			f.Status.Capacity = status.Capacity{Known: true, Bytes: 1 << 30, Used: 20 << 30, LimitedBy: []string{"bakery"}}
		}},
		{health.DiskLow, "/mnt/a is nearly full", func(f *health.Facts) {
			f.Disks = append(f.Disks, seats.Gauge{Disk: diskspace.Disk{Size: 500 << 30, Free: 40 << 30}, Paths: []string{"/mnt/a"}})
		}},
		{health.DiskFilling, "full in about 20 days", func(f *health.Facts) {
			f.Disks = append(f.Disks, seats.Gauge{
				Disk: diskspace.Disk{Size: 500 << 30, Free: 201 << 30}, Paths: []string{"/mnt/b"}, Measured: true, PerDay: 10 << 30, FullAt: f.Now.AddDate(0, 0, 20),
			})
		}},
		{health.GrowthWaits, "could take seats", func(f *health.Facts) {
			f.Charter.Admitted = []ident.PublicKey{f.Charter.Members[3].Operator}
			f.Charter.Members = f.Charter.Members[:3:3]
		}},
		{health.OneMachine, "depends on this machine", func(f *health.Facts) {
			disks := []status.Disk{{Number: 1}, {Number: 2}}
			f.Status.Places = &status.Places{Cover: status.CoverEitherDisk, Here: true, Disks: disks, Machines: 1, DisksMayFail: 1, NeedsMachine: true}
		}},
	}
}
