package drain

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/node/members"
)

// One count takes so long at most.
const (
	countLimit    = time.Hour
	countPerVault = time.Minute
)

var errSlow = errors.New("its members, or those of other vaults, answer too slowly")

// askAll asks about vaults in turns. One whose members take too long is not empty. Charters that have
// arrived stay, so the next count gets further.
func (d *Drainer) askAll(ctx context.Context, vaults []VaultStatus) {
	limited, cancel := context.WithTimeout(ctx, countLimit+time.Duration(len(vaults))*countPerVault)
	defer cancel()
	ids, byID := make([]ident.CID, len(vaults)), map[ident.CID]*VaultStatus{}
	for i := range vaults {
		ids[i], byID[vaults[i].id] = vaults[i].id, &vaults[i]
	}
	var asked sync.Map
	networks := members.NewScheduler(d.Volume, d.Log)
	err := networks.Within(func(ctx context.Context) error {
		return networks.Each(ctx, ids, func(ctx context.Context, id ident.CID) error {
			v := VaultStatus{Vault: id.String(), id: id}
			if err := d.ask(ctx, &v); err != nil {
				v.Waits = err.Error()
			}
			if !v.chain.IsZero() {
				if err := d.countLogs(ctx, &v); err != nil {
					v.Waits = err.Error()
				}
			}
			if ctx.Err() == nil { // else a newer charter may have been missed
				*byID[id] = v
				asked.Store(id, true)
			}
			return nil
		})
	})(limited)
	for id, v := range byID {
		if _, ok := asked.Load(id); !ok {
			v.chain, _ = d.Charters.Remembered(ctx, id)
			v.Waits = cmp.Or(err, errSlow).Error()
		}
	}
}
