using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors.Durable;

/// <summary>Counts a room's outgoing, incoming or held messages against the memory budget of its process. Their bodies are on disk.</summary>
internal sealed class BacklogMemory
{
    // Only a backlog is refused, so that messages keep flowing through a room whose documents have used up its memory.
    private const int AlwaysAdmitted = 256;

    // A message beyond the window has only an entry in an index.
    private const int IndexBytes = 32;

    private readonly RoomMemory? _room;
    private readonly MemoryUse _use;
    private readonly int _window;
    private long _messages;

    public BacklogMemory(QueueContext context, MemoryUse use)
    {
        _room = context.Mesh.Ports.Memory;
        _use = use;
        _window = context.Settings.QueueWindow;
        _room?.Set(use, 0);      // replaces the count of an earlier home network, or of an actor that has restarted
    }

    /// <summary>Counts a message that was added (1) or removed (-1).</summary>
    public void Count(int sign)
    {
        _messages += sign;
        _room?.Set(_use, CostOf(_messages));
    }

    public bool Admits(int messages = 1) =>
        _room is null || _messages + messages <= AlwaysAdmitted || _room.Admits(CostOf(_messages + messages) - CostOf(_messages));

    /// <exception cref="MeshException"><see cref="MeshErrors.StoreFull"/>: the process has no memory for so many more messages.</exception>
    public void Require(int messages)
    {
        if (!Admits(messages))
            throw _room!.NoRoomFor($"durable messages beyond the {_messages} that are waiting");
    }

    private long CostOf(long messages) => (Math.Min(messages, _window) * MemoryBudget.MessageBytes) + (messages * IndexBytes);
}
