{node_id: x},
