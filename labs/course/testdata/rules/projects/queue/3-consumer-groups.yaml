rules:
  fences-old-generation: {wrong: no-fencing}
