"""Write a key, and change it with compare-and-set."""

from lessons.agreement.replicated_kv import KVClient
from lessons.net import connect

if __name__ == "__main__":
    with connect("cluster/replicated_kv", KVClient) as cluster:
        store = cluster.node
        cluster.run(store.put("colour", "blue"))
        print(cluster.run(store.cas("colour", "blue", "green")))  # Prints: True
        print(cluster.run(store.get("colour")))  # Prints: green
