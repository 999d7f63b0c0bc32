package statustext

import "errors"

// ErrAttention says that somebody has to look.
var ErrAttention = errors.New("the vault needs attention")
