namespace PeerPigeon.Actors.Documents;

/// <summary>
/// Remembers the parts that were most recently dropped or rejected, so that they are not requested again from members that still have them.
/// </summary>
internal sealed class UnwantedParts
{
    // More than the parts of two versions of the largest document.
    private const int Capacity = 8192;

    private readonly HashSet<ulong> _numbers = [];
    private readonly Queue<ulong> _order = new();

    public bool Contains(ulong number) => _numbers.Contains(number);

    public void Add(ulong number)
    {
        if (!_numbers.Add(number))
            return;
        _order.Enqueue(number);
        if (_order.Count > Capacity)
            _numbers.Remove(_order.Dequeue());
    }

    public void Remove(ulong number) => _numbers.Remove(number);
}
