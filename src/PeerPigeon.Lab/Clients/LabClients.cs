namespace PeerPigeon.Lab.Clients;

/// <summary>A group of synthetic hub clients in a lab file. The group runs as one process.</summary>
/// <param name="Networks">How many networks they share.</param>
internal sealed record LabClients(string Name, int Count, int Networks);
