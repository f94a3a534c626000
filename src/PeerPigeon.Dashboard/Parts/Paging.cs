namespace PeerPigeon.Dashboard.Parts;

/// <summary>Divides a long list into pages, which bounds both the rendering and the updates that a browser is sent.</summary>
/// <param name="size">Rows per page.</param>
internal sealed class Paging(int size)
{
    /// <summary>The index of the first row of the current page.</summary>
    public int First { get; private set; }

    /// <summary>The index after the last row of the current page.</summary>
    public int End => Math.Min(First + size, Total);

    public int Total { get; private set; }

    /// <summary>The rows of the current page, or of the last one if the list has shrunk.</summary>
    public T[] Select<T>(T[] rows)
    {
        Total = rows.Length;
        First = Math.Clamp(First, 0, Math.Max(0, Total - 1) / size * size);
        return rows[First..End];
    }

    public void Move(int pages) => First += pages * size;

    public void Reset() => First = 0;
}
