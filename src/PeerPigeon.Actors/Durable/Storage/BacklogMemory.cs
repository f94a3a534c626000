using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors.Durable;

/// <summary>Counts a room's outgoing, incoming or held messages against the memory budget of its process.</summary>
internal sealed class BacklogMemory
{
    // Only a backlog is refused, so that messages keep flowing through a room whose documents have used up its memory.
    private const int AlwaysAdmitted = 256, AlwaysAdmittedBytes = 256 * 1024;

    // A message beyond the window has only an entry in an index.
    private const int IndexBytes = 32;

    // Without a state directory, a body is kept as bytes and as Base64 text.
    private const int BodyFactor = 3;

    private readonly RoomMemory? _room;
    private readonly MemoryUse _use;
    private readonly int _window;
    private readonly bool _keepsBodies;
    private long _messages, _bodyBytes;

    public BacklogMemory(QueueContext context, MemoryUse use)
    {
        _room = context.Mesh.Ports.Memory;
        _use = use;
        _window = context.Settings.QueueWindow;
        _keepsBodies = !context.Mesh.HasState;
        _room?.Set(use, 0);      // replaces the count of an earlier home network, or of an actor that has restarted
    }

    /// <summary>Counts a message that was added (1) or removed (-1).</summary>
    public void Count(int sign)
    {
        _messages += sign;
        _room?.Set(_use, CostOf(_messages, _bodyBytes));
    }

    /// <summary>Counts the content that was added or, with a negative size, removed. It costs nothing if it is on disk.</summary>
    public void CountBodies(long size)
    {
        if (!_keepsBodies)
            return;
        _bodyBytes += size;
        _room?.Set(_use, CostOf(_messages, _bodyBytes));
    }

    public bool Admits(int messages = 1, long size = 0)
    {
        bool isSmall = _messages + messages <= AlwaysAdmitted && _bodyBytes <= AlwaysAdmittedBytes;
        long bodyBytes = _keepsBodies ? _bodyBytes + size : 0;
        return _room is null || isSmall || _room.Admits(CostOf(_messages + messages, bodyBytes) - CostOf(_messages, _bodyBytes));
    }

    /// <exception cref="MeshException"><see cref="MeshErrors.StoreFull"/>: the process has no memory for so many more messages.</exception>
    public void Require(int messages, long size = 0)
    {
        if (!Admits(messages, size))
            throw _room!.NoRoomFor($"durable messages beyond the {_messages} that are waiting");
    }

    private long CostOf(long messages, long bodyBytes) =>
        (Math.Min(messages, _window) * MemoryBudget.MessageBytes) + (messages * IndexBytes) + (bodyBytes * BodyFactor);
}
