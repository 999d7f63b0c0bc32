package ui

// actions lists all that an owner can do through a form.
func actions() []action {
	return []action{
		{Name: "create", Form: createForm, Do: createNetwork},
		{Name: "invite", Form: inviteForm, Do: inviteShop},
	}
}
