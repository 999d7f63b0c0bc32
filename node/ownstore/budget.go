package ownstore

import (
	"holdfast/node/nodeconfig"
	"holdfast/store/seats"
)

// LiftDeletionBudget lets each seat erase any amount in a day, from its next start on. A budget that the owner has set stays.
func (s Store) LiftDeletionBudget() error {
	l, err := seats.Load(s.Home)
	if err != nil {
		return err
	}
	for _, seat := range Present(l) {
		config, err := nodeconfig.ReadConfig(l.NodeDir(seat))
		if err == nil && config.DeletionBudget == 0 {
			config.DeletionBudget = nodeconfig.MaxCapacity
			err = nodeconfig.WriteConfig(l.NodeDir(seat), config)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
