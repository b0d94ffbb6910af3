package gateway

// NoneHitAt precedes the last part of the note of a fault on requests or connections that has hit only some of its
// targets. That part lists the other targets, separated by spaces. Run folders store this text, so it must not change.
const NoneHitAt = "; none at "
