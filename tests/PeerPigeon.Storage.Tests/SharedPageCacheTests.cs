namespace PeerPigeon.Storage.Tests;

public sealed class SharedPageCacheTests
{
    [Fact]
    public void Only_four_files_have_a_large_cache_and_only_until_they_are_idle()
    {
        using StorageDirectory root = new();
        SqliteDatabase[] files = [.. Enumerable.Range(0, 5).Select(number => Open($"{root.File}{number}"))];

        Array.ForEach(files, file => file.Write(() => { }));
        Assert.Equal([2000, 2000, 2000, 2000, 64], files.Select(KibibytesOf));

        files[0].OnIdle();
        files[4].Write(() => { });
        Assert.Equal([64, 2000, 2000, 2000, 2000], files.Select(KibibytesOf));
        Array.ForEach(files, file => file.Dispose());
    }

    private static SqliteDatabase Open(string file) =>
        SqliteFileOpener.Open(file, new(7, 1, "rows") { Tables = [] }, new() { SharesCache = true }, new(file, Assert.Fail));

    private static long KibibytesOf(SqliteDatabase file) => -file.Connection.Pragma("cache_size");
}
