package replicated

// LedGroups calls visit for each group for which [Node.Leads] is true. applied is the index of the group's last applied
// entry. pending is true if the leader has requests or entries that are not applied yet.
func (n *Node) LedGroups(visit func(group string, applied uint64, pending bool)) {
	for _, m := range n.members {
		if l := m.lead; l != nil {
			visit(m.Name, m.log.Applied(), len(l.queue)+len(l.flying) > 0 || m.log.Applied() < m.log.LastIndex())
		}
	}
}
