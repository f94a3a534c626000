namespace PeerPigeon.Hub;

/// <summary>Marks a message between the processes of a clustered hub. Its serializer is in PeerPigeon.Hub.Cluster.</summary>
internal interface IClusterMessage;
