// Starts the diagram.
