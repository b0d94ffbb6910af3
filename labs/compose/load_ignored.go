package compose

// This file reports the settings that the runtime does not apply. Each run also names them in a warning.

// noteIgnored reports a notice about an ignored setting. With Options.OmitIgnored, it keeps the notice for
// [System.noteOmitted].
func (s *System) noteIgnored(text string) {
	if !s.options.OmitIgnored {
		s.noteOnce(text)
		return
	}
	s.noting.Lock()
	defer s.noting.Unlock()
	s.omitted = append(s.omitted, text)
}

// noteOmitted reports the notices that [System.noteIgnored] has kept. A failed start needs them, because it has no
// warnings, and an ignored setting may be its cause.
func (s *System) noteOmitted() {
	s.noting.Lock()
	omitted := s.omitted
	s.omitted = nil
	s.noting.Unlock()
	for _, text := range omitted {
		s.noteOnce(text)
	}
}
